package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/** What Phial claims about MQTT clients that others wrote, and about what is no MQTT. */
final class MqttClaims {
  static final Claim MOSQUITTO_DEAD =
      claim("a killed mosquitto_sub is DEAD on all nodes", Bound.atMost(6_000), "ms");
  static final Claim STATUS_MISSING =
      claim(
          "verdicts about MQTT clients that a wildcard subscriber at another node does not see",
          Bound.exactly(0),
          "verdicts");
  static final Claim PAHO_KILLED =
      claim("a killed paho client is DEAD on all nodes", Bound.atMost(6_000), "ms");
  static final Claim PAHO_STOPPED =
      claim(
          "a SIGSTOPped paho client (keep alive 2 s) is DEAD on all nodes",
          Bound.atMost(9_000),
          "ms");
  static final Claim TAKEN_OVER =
      claim(
          "paho clients told 0x8E when their session is taken over at another node",
          Bound.exactly(1),
          "clients");
  static final Claim BEATS_UNSEEN =
      claim(
          "nodes that do not show the beats and the payload that mosquitto_pub publishes",
          Bound.exactly(0),
          "nodes");
  static final Claim UNRETAINED =
      claim(
          "nodes at which a late mosquitto_sub gets no retained status of a client",
          Bound.exactly(0),
          "nodes");
  static final Claim MALFORMED_BORNE =
      claim(
          "malformed MQTT packets, before and after CONNECT, whose sender is not cut off",
          Bound.exactly(0),
          "packets");
  static final Claim MALFORMED_UNCOUNTED =
      claim("malformed MQTT packets that move no counter", Bound.exactly(0), "packets");
  static final Claim MALFORMED_OTHERS =
      claim(
          "verdicts about other clients, and their connections lost, meanwhile",
          Bound.exactly(0),
          "changes");

  private MqttClaims() {}

  /** All of them, in the order in which they are shown. */
  static List<Claim> all() {
    return List.of(
        MOSQUITTO_DEAD,
        STATUS_MISSING,
        PAHO_KILLED,
        PAHO_STOPPED,
        TAKEN_OVER,
        BEATS_UNSEEN,
        UNRETAINED,
        MALFORMED_BORNE,
        MALFORMED_UNCOUNTED,
        MALFORMED_OTHERS);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(ClientsClaims.AREA, text, bound, unit);
  }
}
