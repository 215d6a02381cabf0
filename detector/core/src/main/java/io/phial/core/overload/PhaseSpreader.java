package io.phial.core.overload;

import io.phial.core.table.ColdFieldArena;
import io.phial.core.table.RowIndex;

/**
 * Spreads the beats of clients over their interval: the n-th client gets the phase frac(n / golden
 * ratio), which fills the interval evenly at every n (any two neighbours of N phases differ by at
 * most 1.9 / N). Not thread-safe.
 */
public final class PhaseSpreader {
  // The step of an integer Weyl sequence: 2^64 divided by the golden ratio, made odd.
  private static final long STEP = 0x9E3779B97F4A7C15L;
  private static final double UNIT = 1.0 / (1L << 53);

  private long last;

  /** Hashes a client id to an offset between 0 and {@code spanNanos}. */
  public static long ofId(String id, long spanNanos) {
    double share =
        (RowIndex.mix(ColdFieldArena.hash(id, 0x5bd1e995)) >>> 1) / (double) Integer.MAX_VALUE;
    return (long) (share * Math.max(0, spanNanos));
  }

  /**
   * Returns the delay until the next client's first beat.
   *
   * @param intervalNanos the client's interval, above 0
   * @param nowNanos any monotonic clock, the same in each call
   * @return nanoseconds from now, 0 or more and below the interval
   */
  public long firstBeatNanos(long intervalNanos, long nowNanos) {
    last += STEP;
    double phase = (last >>> 11) * UNIT;
    return Math.floorMod((long) (phase * intervalNanos) - nowNanos, intervalNanos);
  }
}
