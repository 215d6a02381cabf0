package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.IntervalRule;
import io.phial.core.registry.Profile;
import io.phial.core.registry.Profiles;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientTraits;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.ConfigOverride;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import java.time.Duration;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ProfileSelectorTest {
  private static final long SECOND = 1_000_000_000L;

  @Property(tries = 500)
  void shouldKeepToTheBoundsOfAllClientsAtRegistrationAndLater(
      @ForAll @IntRange(min = 1, max = 4) int number,
      @ForAll @IntRange(max = 3_600) int declaredSeconds,
      @ForAll boolean background,
      @ForAll @IntRange(min = -1, max = 300) int natSeconds,
      @ForAll @IntRange(max = 7) int load,
      @ForAll @IntRange(max = 40) int lossPercent)
      throws Exception {
    Map<String, String> flags = Map.of("node.id", "n1");
    NodeConfig.Clients limits = ConfigLoader.load(null, Map.of(), flags).config().clients();
    limits = ConfigOverride.with(limits, "intervalMin", Duration.ofSeconds(5));
    limits = ConfigOverride.with(limits, "intervalMax", Duration.ofSeconds(30));
    Profiles profiles = CoreOptionsMapper.shard(limits).allProfiles();
    Profile profile = profiles.of(number);
    ClientTraits usage =
        new ClientTraits(
            profile.name(),
            background ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.UNSAID,
            natSeconds < 0 ? ClientTraits.UNSAID : natSeconds);
    ClientSpec declared = new ClientSpec("a", 0, 1, Transport.UDP, declaredSeconds * SECOND, false);

    ClientSpec told = new ProfileSelector(limits, profiles).profiled(declared, usage, true);
    assertThat(told.intervalNanos()).isBetween(5 * SECOND, 30 * SECOND);
    IntervalPreferences terms = told.terms().following();
    assertThat(IntervalRule.chosenNanos(profile, terms, 0, 0) / 1_000_000)
        .as("without losses and load")
        .isEqualTo(told.intervalNanos() / 1_000_000);
    assertThat(IntervalRule.chosenNanos(profile, terms, lossPercent / 100.0, load))
        .isBetween(5 * SECOND, 30 * SECOND);
  }
}
