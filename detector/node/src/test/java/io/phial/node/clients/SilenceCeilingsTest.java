package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.ClientTraits;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.RecordingStore;
import io.phial.node.config.CoreOptionsMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SilenceCeilingsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Map<String, String> SETTINGS =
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

  private final ShardsFixture node =
      new ShardsFixture(
          "n1",
          new RecordingStore(),
          CoreOptionsMapper.shard(ShardsFixture.config(SETTINGS).clients()));
  private final List<String> refusals = new ArrayList<>();
  private final BeatSink.Listener listener = (client, no) -> refusals.add(no.reason());

  @BeforeEach
  void start() {
    node.adopt(ShardsFixture.view("n1"));
  }

  private ClientSpec declared(ClientSpec spec, long seconds, String profile) {
    return node.clientRouter.profiled(
        spec.withProfile("", seconds * SECOND),
        new ClientTraits(profile, ClientTraits.Mode.UNSAID, 0),
        false);
  }

  @Test
  void shouldIgnoreALaxerOrReservedProfile() {
    assertThat(declared(udp("a"), 1, "iot").profile()).isEmpty();
    assertThat(declared(udp("a"), 1, "shop").profile()).isEmpty();
    assertThat(node.clientRouter.register(declared(udp("shop/a"), 6, "im")).result())
        .isEqualTo(new Registration.Refused("above profiles.shop.silence-max of 10s", 60_000));
  }

  @Test
  void shouldNotTurnAServiceIntoAWeeklyJob() {
    node.clientRouter.connect(tcp("a"), listener);
    node.clientRouter.connect(declared(tcp("a"), 7 * 86_400, ""), listener).beat();
    node.pass(Duration.ofSeconds(5));
    assertThat(refusals).containsExactly("interval plus grace is above clients.silence-max of 2d");
    assertThat(node.verdict("a")).isEqualTo(Verdict.DEAD);
    assertThat(node.clients.ofId("a").connections()).isEmpty();
  }

  @Test
  void shouldBoundQuietTimesAndUndeclaredIntervals() {
    var connection = node.clientRouter.connect(declared(tcp("shop/t"), 0, ""), listener);
    assertThatThrownBy(() -> connection.checkQuiet(10_001)).hasMessageContaining("silence-max");
    node.datagramSilence(node.register(declared(udp("shop/u"), 1, "")), 1, 3_600_000);
    node.pass(Duration.ofSeconds(11));
    assertThat(node.verdict("shop/t")).isEqualTo(Verdict.DEAD);
    assertThat(node.verdict("shop/u")).isEqualTo(Verdict.ALIVE);
    node.pass(Duration.ofSeconds(10));
    assertThat(node.verdict("shop/u")).isEqualTo(Verdict.DEAD);
  }
}
