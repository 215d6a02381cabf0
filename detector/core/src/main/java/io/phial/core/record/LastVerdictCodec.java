package io.phial.core.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the last verdict in a client record. Layout, sizes in bytes: time (8), time of the first
 * registration (8), verdict (1), evidence (1), length of the reason (2) and the reason in UTF-8.
 */
final class LastVerdictCodec {
  private static final int FIXED_BYTES = 20;
  private static final int REASON_BYTES_MAX = 3 * LastVerdict.REASON_CHARS_MAX;
  private static final byte[] NONE = new byte[0];
  static final int BYTES_MAX = FIXED_BYTES + REASON_BYTES_MAX;

  private LastVerdictCodec() {}

  /** Encodes a verdict. Null takes no bytes. */
  static byte[] encode(@Nullable LastVerdict past) {
    if (past == null) {
      return NONE;
    }
    byte[] reason = past.reason().getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + reason.length);
    out.putLong(past.atEpochMillis()).putLong(past.firstEpochMillis());
    out.put((byte) EnumCodes.of(past.verdict())).put((byte) EnumCodes.of(past.evidence()));
    return out.putShort((short) reason.length).put(reason).array();
  }

  /**
   * Reads a verdict, or null from no bytes.
   *
   * @throws IllegalArgumentException when a length or code is out of bounds
   */
  static @Nullable LastVerdict read(ByteBuffer in) {
    if (!in.hasRemaining()) {
      return null;
    }
    long at = in.getLong();
    long first = in.getLong();
    int verdict = atMost("verdict code", in.get() & 0xFF, EnumCodes.VERDICT_COUNT - 1);
    int evidence = in.get() & 0xFF;
    byte[] reason = new byte[atMost("reason length", in.getShort() & 0xFFFF, REASON_BYTES_MAX)];
    in.get(reason);
    String text = new String(reason, StandardCharsets.UTF_8);
    return new LastVerdict(
        at, EnumCodes.verdict(verdict), EnumCodes.evidence(evidence), text, first);
  }

  static int atMost(String name, int value, int max) {
    if (value > max) {
      throw new IllegalArgumentException(name + " must be at most " + max + ", was " + value);
    }
    return value;
  }
}
