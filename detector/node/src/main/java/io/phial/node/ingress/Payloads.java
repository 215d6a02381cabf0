package io.phial.node.ingress;

import java.util.Arrays;

/** Shortens payloads. The end stays, because that is where a log says what went wrong. */
public final class Payloads {
  /** How much of a job's log is kept: about a dozen lines. */
  public static final int LOG_BYTES = 1024;

  private static final int CONTINUATION_BYTES_MAX = 3;

  private Payloads() {}

  /** Returns at most the last {@code bytesMax} bytes, without splitting a character of UTF-8. */
  public static byte[] end(byte[] payload, int bytesMax) {
    if (payload.length <= bytesMax) {
      return payload;
    }
    int from = payload.length - bytesMax;
    int fromMax = Math.min(payload.length, from + CONTINUATION_BYTES_MAX);
    while (from < fromMax && (payload[from] & 0xC0) == 0x80) {
      from++;
    }
    return Arrays.copyOfRange(payload, from, payload.length);
  }
}
