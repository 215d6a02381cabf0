package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.ArrayList;
import java.util.List;

/** Claims about unmodified third-party clients. */
final class ClientsClaims {
  static final String AREA = "clients";

  static final Claim SOCKET_DEAD =
      claim(
          "killed plain Python socket client declared DEAD on all nodes",
          Bound.atMost(1_000),
          "ms");
  static final Claim WEBSOCKET_DEAD =
      claim(
          "killed python3-websockets client declared DEAD on all nodes", Bound.atMost(6_000), "ms");
  static final Claim GRPC =
      claim(
          "killed WebSocket client reported as NOT_SERVING to a grpc-java health watcher"
              + " on another node",
          Bound.atMost(6_500),
          "ms");
  static final Claim CURL_WRONG =
      claim(
          "beats sent with curl to any node that fail or do not register the client",
          Bound.exactly(0),
          "beats");
  static final Claim PAGE_FROZEN =
      claim(
          "frozen Chromium page (0.5 s interval) declared DEAD on all nodes",
          Bound.atMost(15_000),
          "ms");
  static final Claim PAGE_CLOSED =
      claim("closed Chromium page shown as LEFT on all nodes", Bound.atMost(5_000), "ms");
  static final Claim REDIRECTED =
      claim(
          "MQTT 5 and WebSocket clients (one each) redirected by a leaving node",
          Bound.exactly(2),
          "clients");
  static final Claim PROBED_DEAD =
      claim(
          "DEAD verdicts for a healthy probe target whose node leaves",
          Bound.exactly(0),
          "verdicts");

  private ClientsClaims() {}

  /** All claims, in display order. */
  static List<Claim> all() {
    List<Claim> all = new ArrayList<>(MqttClaims.all());
    all.addAll(FuzzedPorts.claims());
    all.addAll(
        List.of(
            SOCKET_DEAD,
            WEBSOCKET_DEAD,
            GRPC,
            CURL_WRONG,
            PAGE_FROZEN,
            PAGE_CLOSED,
            REDIRECTED,
            PROBED_DEAD));
    return all;
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(AREA, text, bound, unit);
  }
}
