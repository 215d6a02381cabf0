package io.phial.client;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.BeatLine;
import io.phial.protocol.LineParser;
import java.nio.charset.StandardCharsets;

/** Encodes the lines that a TCP client sends. Callers must not change the arrays. */
final class TcpLineEncoder {
  private static final byte[] BEAT = of("HEARTBEAT");

  private TcpLineEncoder() {}

  static byte[] of(String text) {
    return (text + "\n").getBytes(StandardCharsets.UTF_8);
  }

  static byte[] beat(String payload) {
    return payload.isEmpty() ? BEAT : of("HEARTBEAT payload=" + payload);
  }

  static byte[] quiet(int millis) {
    return of("HEARTBEAT quiet=" + millis + "ms");
  }

  /** Returns the limit in a node's refusal of a quiet time, or 0 for any other line. */
  static int quietMillisMax(String reply) {
    if (!isQuietRefusal(reply)) {
      return 0;
    }
    long millis = BeatLine.millis(reply.substring(reply.lastIndexOf(' ') + 1));
    return millis > 0 && millis < BeatCodec.SILENCE_MILLIS_MAX ? (int) millis : 0;
  }

  static boolean isQuietRefusal(String reply) {
    return reply.startsWith("ERR quiet is above ");
  }

  /** Reports how the watched program ended. */
  static byte[] ended(String command, String how) {
    return of((command + " " + LineParser.reason(how)).strip());
  }
}
