package io.phial.testkit;

import java.util.ArrayList;
import java.util.List;

/**
 * Generates malformed input for each connection-based client protocol. The client ids in that input
 * start with {@value #ID_PREFIX}.
 */
public enum Protocol {
  /** Plain lines. */
  TCP,
  /** Frames after a handshake. */
  WEBSOCKET,
  /** Versions 3.1.1 and 5. */
  MQTT,
  /** Requests and an occasional HTTP/2 preface. */
  HTTP;

  /** The prefix of the generated client ids. */
  public static final String ID_PREFIX = "fuzz-";

  /**
   * Returns everything to send on one connection. The greeting, if any, is valid for half of the
   * seeds.
   *
   * @param seed the same seed produces the same bytes
   */
  public byte[][] said(long seed) {
    return switch (this) {
      case TCP ->
          behind(
              seed,
              Conversations.ascii("HEARTBEAT fuzz-tcp interval=1s can=ping,moved,interval\n"),
              Conversations.lines());
      case WEBSOCKET ->
          behind(
              seed,
              Conversations.upgrade("/v1/beat?id=fuzz-ws&interval=1s"),
              Conversations.webSocketFrames());
      case MQTT -> {
        List<byte[]> packets = Conversations.mqttPackets("fuzz-mqtt", (seed & 2) == 0);
        yield behind(seed, packets.get(0), packets);
      }
      case HTTP -> {
        List<byte[]> requests = new ArrayList<>(Conversations.requests("fuzz-http"));
        requests.add(Conversations.http2Preface());
        Fuzz fuzz = new Fuzz(seed);
        yield new byte[][] {fuzz.bytes(requests), fuzz.bytes(requests)};
      }
    };
  }

  private static byte[][] behind(long seed, byte[] greeting, List<byte[]> valid) {
    Fuzz fuzz = new Fuzz(seed);
    byte[] first = (seed & 1) == 0 ? greeting : fuzz.bytes(List.of(greeting));
    return new byte[][] {first, fuzz.bytes(valid), fuzz.bytes(valid), fuzz.bytes(valid)};
  }
}
