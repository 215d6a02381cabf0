package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/** Claims about third-party MQTT clients and malformed packets. */
final class MqttClaims {
  static final Claim MOSQUITTO_DEAD =
      claim("killed mosquitto_sub declared DEAD on all nodes", Bound.atMost(6_000), "ms");
  static final Claim PAHO_KILLED =
      claim("killed paho client declared DEAD on all nodes", Bound.atMost(6_000), "ms");
  static final Claim PAHO_STOPPED =
      claim(
          "hung paho client (SIGSTOP, 2 s keep-alive) declared DEAD on all nodes",
          Bound.atMost(9_000),
          "ms");
  static final Claim TAKEN_OVER =
      claim(
          "paho client receives reason code 0x8E after a session takeover on another node",
          Bound.exactly(1),
          "clients");
  static final Claim BEATS_UNSEEN =
      claim(
          "nodes that do not show the beats and payload sent by mosquitto_pub",
          Bound.exactly(0),
          "nodes");
  static final Claim MALFORMED_BORNE =
      claim(
          "malformed MQTT packets, before or after CONNECT, that do not cause a disconnect",
          Bound.exactly(0),
          "packets");
  static final Claim MALFORMED_UNCOUNTED =
      claim("malformed MQTT packets not counted in the metrics", Bound.exactly(0), "packets");
  static final Claim MALFORMED_OTHERS =
      claim(
          "verdict changes and disconnects of other clients caused by malformed MQTT packets",
          Bound.exactly(0),
          "changes");

  private MqttClaims() {}

  /** All claims, in display order. */
  static List<Claim> all() {
    return List.of(
        MOSQUITTO_DEAD,
        PAHO_KILLED,
        PAHO_STOPPED,
        TAKEN_OVER,
        BEATS_UNSEEN,
        MALFORMED_BORNE,
        MALFORMED_UNCOUNTED,
        MALFORMED_OTHERS);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(ClientsClaims.AREA, text, bound, unit);
  }
}
