package io.phial.client;

import io.phial.core.wire.LineParser;
import java.nio.charset.StandardCharsets;

/** Encodes the lines that a TCP client sends. Callers must not change the arrays. */
final class ClientLines {
  private static final byte[] BEAT = of("HEARTBEAT");

  private ClientLines() {}

  static byte[] of(String text) {
    return (text + "\n").getBytes(StandardCharsets.US_ASCII);
  }

  static byte[] beat(String payload) {
    return payload.isEmpty() ? BEAT : of("HEARTBEAT payload=" + payload);
  }

  static byte[] quiet(int millis) {
    return of("HEARTBEAT quiet=" + millis + "ms");
  }

  static byte[] goodbye() {
    return of("BYE");
  }

  /** Reports how the watched program ended. */
  static byte[] ended(String command, String how) {
    int length = Math.min(how.length(), LineParser.GONE_CHARACTERS_MAX);
    return of(command + " " + how.substring(0, length).replaceAll("[^ -~]", "?"));
  }
}
