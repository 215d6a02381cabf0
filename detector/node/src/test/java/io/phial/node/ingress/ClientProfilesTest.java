package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Transport;
import io.phial.core.report.Reply;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import io.phial.core.spec.Schedule;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.protocol.ClientTraits;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class ClientProfilesTest {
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
    String shortest =
        "profiles." + List.of("game", "service", "im", "iot").get(number - 1) + ".interval-min";
    Map<String, String> flags =
        Map.of("node.id", "n1", shortest, "10ms", "clients.silence-max", "1m");
    NodeConfig limits = ConfigLoader.load(null, Map.of(), flags).config();
    Profiles profiles = CoreOptionsMapper.shard(limits).allProfiles();
    Profile profile = profiles.of(number);
    ClientTraits traits =
        new ClientTraits(
            profile.name(),
            background ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.UNSAID,
            natSeconds < 0 ? ClientTraits.UNSAID : natSeconds);
    ClientSpec declared = new ClientSpec("a", 0, 1, Transport.UDP, declaredSeconds * SECOND, false);

    ClientSpec chosen =
        new ClientProfiles(limits, new SimpleMeterRegistry()).profiled(declared, traits, true);
    assertThat(chosen.intervalNanos()).isBetween(SECOND / 20, 30 * SECOND);
    IntervalPreferences preferences = chosen.preferences().following();
    assertThat(IntervalRule.chosenNanos(profile, preferences, 0, 0) / 1_000_000)
        .as("without losses and load")
        .isEqualTo(chosen.intervalNanos() / 1_000_000);
    assertThat(IntervalRule.chosenNanos(profile, preferences, lossPercent / 100.0, load))
        .isBetween(SECOND / 20, 30 * SECOND);
    assertThat(profile.intervalNanosMin()).isEqualTo(SECOND / 20);
  }

  @Example
  void shouldIgnoreALaxerOrReservedProfile() throws Exception {
    ClientProfiles profiles = withCeilings();
    assertThat(declared(profiles, "a", 1, "iot").profile()).isEmpty();
    assertThat(declared(profiles, "a", 1, "shop").profile()).isEmpty();
    assertThat(profiles.refuseDatagrams(declared(profiles, "shop/a", 6, "im")))
        .isEqualTo(new Reply.Refused("above profiles.shop.silence-max of 10s", 60_000));
  }

  @Example
  void shouldAllowAMonthlyJobAndAWeeklyServiceUnlessItsProfileHasACeiling() throws Exception {
    ClientProfiles profiles = withCeilings();
    Schedule monthly = new Schedule("@monthly", "", 0, 0, 0);
    assertThat(profiles.scheduleProblem(ClientSpec.of("a").withSchedule(monthly))).isNull();
    assertThat(profiles.scheduleProblem(declared(profiles, "a", 7 * 86_400, ""))).isNull();
    assertThat(profiles.scheduleProblem(declared(profiles, "a", 8 * 86_400, "")))
        .contains("at most 7d");
    assertThat(profiles.scheduleProblem(declared(profiles, "shop/a", 7 * 86_400, "")))
        .isEqualTo("twice the interval is above profiles.shop.silence-max of 10s");
    assertThat(
            profiles.scheduleProblem(
                ClientSpec.of("a").withSchedule(new Schedule("@yearly", "", 0, 0, 0))))
        .isNull();
  }

  @Example
  void shouldBoundQuietTimes() throws Exception {
    ClientProfiles profiles = withCeilings();
    ClientSpec spec = declared(profiles, "shop/a", 0, "");
    assertThat(profiles.quietProblem(spec.profile(), 10_000)).isNull();
    assertThat(profiles.quietProblem(spec.profile(), 10_001)).contains("silence-max");
  }

  private static ClientProfiles withCeilings() throws Exception {
    Map<String, String> flags =
        Map.of(
            "node.id",
            "n1",
            "profiles.custom",
            "shop",
            "profiles.shop.ids",
            "shop/",
            "profiles.shop.silence-max",
            "10s",
            "profiles.iot.silence-max",
            "9d");
    NodeConfig limits = ConfigLoader.load(null, Map.of(), flags).config();
    return new ClientProfiles(limits, new SimpleMeterRegistry());
  }

  private static ClientSpec declared(
      ClientProfiles profiles, String id, long seconds, String profile) {
    ClientSpec spec = new ClientSpec(id, 0, 1, Transport.UDP, seconds * SECOND, false);
    return profiles.profiled(spec, new ClientTraits(profile, ClientTraits.Mode.UNSAID, 0), false);
  }
}
