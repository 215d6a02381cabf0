package io.phial.phi.model;

/**
 * Detects that a sender beats at another interval than it declared.
 *
 * <p>That takes gaps in a row that are within a quarter of each other, but more than a quarter off
 * the interval: three longer ones or four shorter ones. Two other causes are ruled out first:
 *
 * <ul>
 *   <li>Loss. With sequence numbers, a gap is divided by the beats that were sent. Without them,
 *       the gaps together must be too unlikely to be loss. Sixteen always suffice: at any loss
 *       rate, at most a quarter of the gaps miss exactly one beat, and 4^-16 is 2e-10.
 *   <li>A draining queue. Overdue beats may catch up, and gaps of a few milliseconds are ignored.
 * </ul>
 */
final class IntervalChangeDetector {
  private static final int LONGER_GAPS = 3;
  private static final int SHORTER_GAPS = 4;
  private static final int GAPS_MAX = 16;
  private static final double TOLERANCE = 0.25;
  private static final double PHI_TOGETHER = 9;
  private static final double LOSS_RATE_MIN = 0.001;
  private static final double DRAIN_NANOS_MAX = 20e6;
  private static final double DRAIN_INTERVALS_MAX = 1 / 64.0;
  private static final double REFINE = 1 / 32.0;

  private IntervalChangeDetector() {}

  /**
   * Looks at one gap, and returns whether it has replaced the interval.
   *
   * @param beats how far the sequence number advanced, 0 if unknown
   */
  static boolean onGap(long[] state, int at, long gapNanos, int beats) {
    long interval = ArrivalHistory.intervalNanos(state, at);
    double gap = beats > 1 ? (double) gapNanos / beats : gapNanos;
    int backlog = ArrivalHistory.backlog(state, at);
    if (gap > (1 + TOLERANCE) * interval) {
      long overdue = Math.round(gap / interval) - 1;
      ArrivalHistory.backlog(state, at, backlog + overdue);
      return onOddGap(state, at, gap, beats > 0 ? LONGER_GAPS : gapsBeyondLoss(state, at, overdue));
    }
    if (gap < (1 - TOLERANCE) * interval) {
      ArrivalHistory.backlog(state, at, backlog - 1);
      if (backlog == 0 && gap >= Math.min(DRAIN_NANOS_MAX, DRAIN_INTERVALS_MAX * interval)) {
        return onOddGap(state, at, gap, SHORTER_GAPS);
      }
    } else {
      ArrivalHistory.backlog(state, at, backlog / 2);
      if (ArrivalHistory.isIntervalOverridden(state, at)) {
        ArrivalHistory.intervalNanos(state, at, interval + (long) (REFINE * (gap - interval)));
      }
    }
    ArrivalHistory.oddGaps(state, at, 0, 0);
    return false;
  }

  /** Forgets what pointed to another interval. */
  static void reset(long[] state, int at) {
    ArrivalHistory.oddGaps(state, at, 0, 0);
    ArrivalHistory.backlog(state, at, 0);
  }

  /** Returns how many gaps in a row, each with so many beats missing, cannot be loss. */
  private static int gapsBeyondLoss(long[] state, int at, long missing) {
    double phi = -Math.log10(Math.max(LOSS_RATE_MIN, ArrivalHistory.lossRate(state, at))) * missing;
    return (int) Math.max(LONGER_GAPS, Math.min(GAPS_MAX, Math.ceil(PHI_TOGETHER / phi)));
  }

  private static boolean onOddGap(long[] state, int at, double gap, int needed) {
    double before = ArrivalHistory.oddGapNanos(state, at);
    int count =
        Math.abs(gap - before) <= TOLERANCE * before ? ArrivalHistory.oddGaps(state, at) + 1 : 1;
    double mean = before + (gap - before) / count;
    if (count < needed) {
      ArrivalHistory.oddGaps(state, at, count, mean);
      return false;
    }
    // The mean was kept as a float, so equal gaps are more exact than it is.
    ArrivalHistory.intervalNanos(
        state, at, (long) (Math.abs(gap - mean) < mean / 1e6 ? gap : mean));
    ArrivalHistory.setIntervalOverridden(state, at, true);
    reset(state, at);
    return true;
  }
}
