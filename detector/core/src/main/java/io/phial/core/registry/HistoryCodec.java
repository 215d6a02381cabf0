package io.phial.core.registry;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes the history in a client record. Layout, sizes in bytes: count (1), then for each entry
 * time (8), verdict (1), evidence (1), length of the reason (2) and the reason in UTF-8.
 */
final class HistoryCodec {
  private static final int FIXED_BYTES = 12;
  private static final int REASON_BYTES_MAX = 3 * PastVerdict.REASON_CHARS_MAX;
  private static final byte[] NONE = new byte[0];
  static final int BYTES_MAX = 1 + PastVerdict.HISTORY_MAX * (FIXED_BYTES + REASON_BYTES_MAX);

  private HistoryCodec() {}

  /** Encodes a history. An empty one takes no bytes. */
  static byte[] encode(List<PastVerdict> history) {
    if (history.isEmpty()) {
      return NONE;
    }
    int bytesMax = 1;
    for (PastVerdict past : history) {
      bytesMax += FIXED_BYTES + 3 * past.reason().length();
    }
    ByteBuffer out = ByteBuffer.allocate(bytesMax);
    out.put((byte) atMost("history length", history.size(), PastVerdict.HISTORY_MAX));
    for (PastVerdict past : history) {
      byte[] reason = past.reason().getBytes(StandardCharsets.UTF_8);
      out.putLong(past.atEpochMillis());
      out.put((byte) EnumCodes.of(past.verdict())).put((byte) EnumCodes.of(past.evidence()));
      out.putShort((short) reason.length).put(reason);
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /**
   * Reads a history.
   *
   * @throws IllegalArgumentException when a length or code is out of bounds
   */
  static List<PastVerdict> read(ByteBuffer in) {
    if (!in.hasRemaining()) {
      return List.of();
    }
    int count = atMost("history length", in.get() & 0xFF, PastVerdict.HISTORY_MAX);
    PastVerdict[] history = new PastVerdict[count];
    for (int i = 0; i < count; i++) {
      long at = in.getLong();
      int verdict = atMost("verdict code", in.get() & 0xFF, EnumCodes.VERDICT_COUNT - 1);
      int evidence = in.get() & 0xFF;
      byte[] reason = new byte[atMost("reason length", in.getShort() & 0xFFFF, REASON_BYTES_MAX)];
      in.get(reason);
      history[i] =
          new PastVerdict(
              at,
              EnumCodes.verdict(verdict),
              EnumCodes.evidence(evidence),
              new String(reason, StandardCharsets.UTF_8));
    }
    return List.of(history);
  }

  static int atMost(String name, int value, int max) {
    if (value > max) {
      throw new IllegalArgumentException(name + " must be at most " + max + ", was " + value);
    }
    return value;
  }
}
