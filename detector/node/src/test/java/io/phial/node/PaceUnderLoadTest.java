package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.ConfigOverride;
import io.phial.node.config.NodeConfig;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that an overloaded node slows down clients that accept interval changes. Uses two
 * third-party programs: an HTTP client that follows each response, and an MQTT client whose
 * interval cannot change.
 */
@Timeout(300)
class PaceUnderLoadTest {
  private static final NodeConfig CONFIG =
      config(
          "n1",
          Map.of(
              "mqtt.port",
              "0",
              "profiles.service.interval-min",
              "200ms",
              "profiles.service.load-priority",
              "0"));
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(ConfigOverride.with(CONFIG, "clients.busyMax", 0.05), "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  @Test
  void shouldSlowDownWhoFollowsAndJudgeMqttByItsKeepAlive() throws Exception {
    Program.needModule("paho.mqtt", "python3-paho-mqtt");
    String http =
        """
        import json, time, urllib.request as r
        url = "http://%s/v1/clients/follower/beat?interval=250ms&profile=service"
        while True:
            try:
                time.sleep(json.load(r.urlopen(r.Request(url, method="PUT")))["intervalMs"] / 1000)
            except OSError:  # A busy node may answer 503.
                time.sleep(0.25)
        """
            .formatted(node.info().http());
    String mqtt =
        String.format(
            Locale.ROOT,
            """
            import paho.mqtt.client as m
            from paho.mqtt.properties import Properties; from paho.mqtt.packettypes import PacketTypes
            c = m.Client("keeper", protocol=m.MQTTv5)
            p = Properties(PacketTypes.CONNECT); p.UserProperty = ("phial-profile", "service")
            c.connect("127.0.0.1", %d, keepalive=1, properties=p); c.loop_forever()
            """,
            node.ports().mqtt());
    try (Program follower = Program.start(List.of(Program.PYTHON, "-u", "-c", http));
        Program keeper = Program.start(List.of(Program.PYTHON, "-u", "-c", mqtt))) {
      untilLast(node, "follower", "ALIVE");
      untilLast(node, "keeper", "ALIVE");
      assertThat(interval("follower")).isEqualTo(250);
      try (UdpClients fleet = new UdpClients()) {
        // Enough beats to push the node above its target load.
        fleet.connect(node, 2_000, "crowd-", Duration.ofMillis(50));
        until("a longer interval", 180, () -> interval("follower") >= 500);
      }
      assertThat(interval("keeper")).isEqualTo(1_000);
      for (String id : List.of("follower", "keeper")) {
        // The load may delay these programs too, so a brief SUSPECT is acceptable.
        assertThat(told(node, id)).noneMatch(change -> change.endsWith("DEAD"));
      }
      follower.signal("KILL");
      keeper.signal("STOP");
      // The end of the mass failure postpones this by 15 s, and the load decides how long the
      // interval is.
      until("a verdict", 180, () -> told(node, "follower").toString().endsWith(" DEAD]"));
      untilLast(node, "keeper", "DEAD");
    }
  }

  private static long interval(String id) throws Exception {
    return json(node, "/v1/clients/" + id).path("intervalMs").asLong();
  }
}
