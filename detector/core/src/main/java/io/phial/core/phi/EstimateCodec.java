package io.phial.core.phi;

import java.nio.ByteBuffer;

/**
 * Encodes an estimate in 25 bytes: a version and three longs, without timestamps. A decoded
 * estimate yields exactly the same phi as the original.
 */
final class EstimateCodec {
  private static final byte VERSION = 2;
  private static final int BYTES = 1 + 3 * Long.BYTES;

  private EstimateCodec() {}

  /** Encodes the estimate without the transient state of the current run of gaps. */
  static byte[] written(long[] state, int at) {
    long[] copy = new long[ArrivalModel.WORDS];
    System.arraycopy(state, at, copy, 0, ArrivalModel.WORDS);
    EstimateLayout.interval(copy, 0, EstimateLayout.interval(copy, 0));
    boolean foundOut = EstimateLayout.isFoundOut(copy, 0);
    EstimateLayout.marks(copy, 0, 0);
    if (foundOut) {
      EstimateLayout.foundOut(copy, 0);
    }
    ByteBuffer buffer = ByteBuffer.allocate(BYTES).put(VERSION);
    return buffer.putLong(copy[1]).putLong(copy[2]).putLong(copy[3]).array();
  }

  /**
   * Decodes an estimate as if a beat had just arrived. Returns false and changes nothing if it is
   * malformed.
   */
  static boolean read(byte[] bytes, long[] state, int at, long nowNanos) {
    if (bytes.length != BYTES || bytes[0] != VERSION) {
      return false;
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes, 1, BYTES - 1);
    long[] read = {nowNanos, buffer.getLong(), buffer.getLong(), buffer.getLong()};
    if (!isSound(read)) {
      return false;
    }
    // The phase is unknown on this clock, so the next beat only sets the schedule.
    EstimateLayout.unphased(read, 0, true);
    System.arraycopy(read, 0, state, at, ArrivalModel.WORDS);
    return true;
  }

  private static boolean isSound(long[] read) {
    long interval = read[1];
    boolean inRange =
        interval >= ArrivalModel.INTERVAL_NANOS_MIN && interval <= ArrivalModel.INTERVAL_NANOS_MAX;
    float deviation = EstimateLayout.deviation(read, 0);
    float lead = EstimateLayout.lead(read, 0);
    boolean timed =
        deviation >= 1 && deviation <= interval && lead <= deviation && lead >= -0x1p60f;
    long known = EstimateLayout.marks(read, 0);
    return inRange && timed && read[3] >= 0 && (known == 0 || isOnlyFoundOut(read));
  }

  private static boolean isOnlyFoundOut(long[] read) {
    long marks = EstimateLayout.marks(read, 0);
    EstimateLayout.marks(read, 0, 0);
    EstimateLayout.foundOut(read, 0);
    boolean only = EstimateLayout.marks(read, 0) == marks;
    EstimateLayout.marks(read, 0, marks);
    return only;
  }
}
