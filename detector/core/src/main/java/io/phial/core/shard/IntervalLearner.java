package io.phial.core.shard;

/**
 * Learns the interval of a client that declares none. The first estimate is the largest of the
 * first three gaps. Three consecutive gaps that match each other but not the estimate replace it,
 * so a single outage has no effect.
 *
 * <p>The caller keeps the state: a count from 0 to 5 and the candidate gap.
 */
final class IntervalLearner {
  /** Counts below this mean that no interval is known yet. */
  static final int KNOWN = 3;

  private static final int CHANGE = 2;
  // Beats closer than this are treated as one write that arrived in pieces.
  private static final long GAP_NANOS_MIN = 20_000_000L;
  private static final long UNIT_NANOS = 100_000L;
  private static final double STEADY_MIN = 0.6;
  private static final double STEADY_MAX = 1.6;
  private static final double AGREE = 0.25;

  private IntervalLearner() {}

  /**
   * The learner's state after a gap.
   *
   * @param count the new count
   * @param gap the new candidate gap, in units of 0.1 ms
   * @param intervalNanos the new interval, or 0 if unchanged
   */
  record Estimate(int count, int gap, long intervalNanos) {}

  /** True when this gap changes nothing: the usual case, which allocates nothing. */
  static boolean isSteady(int count, long gapNanos, long intervalNanos) {
    boolean near = gapNanos > STEADY_MIN * intervalNanos && gapNanos < STEADY_MAX * intervalNanos;
    return gapNanos < GAP_NANOS_MIN || (count == KNOWN && near);
  }

  /** Processes a gap for which {@link #isSteady} returned false. */
  static Estimate onGap(int count, int candidateInterval, long gapNanos, long intervalNanos) {
    int gap = (int) Math.min(Integer.MAX_VALUE, gapNanos / UNIT_NANOS);
    if (count < KNOWN) {
      int largest = Math.max(gap, candidateInterval);
      return new Estimate(count + 1, largest, count + 1 == KNOWN ? largest * UNIT_NANOS : 0);
    }
    if (isSteady(KNOWN, gapNanos, intervalNanos)) {
      return new Estimate(KNOWN, 0, 0);
    }
    if (Math.abs((double) gap - candidateInterval) > AGREE * candidateInterval) {
      return new Estimate(KNOWN + 1, gap, 0);
    }
    return count < KNOWN + CHANGE
        ? new Estimate(count + 1, gap, 0)
        : new Estimate(KNOWN, 0, gapNanos);
  }
}
