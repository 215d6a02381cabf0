package io.phial.core.phi;

/**
 * Detects that a client beats at a different interval than it declared.
 *
 * <p>Detection needs consecutive gaps that are within 25 % of each other but differ from the
 * interval: three longer gaps or four shorter ones. The detector rules out other explanations:
 *
 * <ul>
 *   <li>Loss. With sequence numbers, the gap is divided by the number of beats sent. Without them,
 *       the gaps together must be too unlikely to be loss. Sixteen always suffice: at any loss
 *       rate, at most a quarter of the gaps miss exactly one beat, and 4^-16 is 2e-10.
 *   <li>A draining queue. Delayed beats are expected to catch up, and gaps of a few milliseconds
 *       are ignored.
 *   <li>Jitter. A gap must be off by a quarter interval and by four deviations. Without sequence
 *       numbers, only the first gap must pass the deviation test, because these gaps inflate the
 *       deviation.
 * </ul>
 */
final class IntervalChangeDetector {
  private static final int SLOWER_GAPS = 3;
  private static final int FASTER_GAPS = 4;
  private static final int GAPS_MAX = EstimateLayout.TELLING_MAX + 1;
  private static final double OFF = 0.25;
  private static final double DEVIATIONS = 4;
  private static final double AGREE = 0.25;
  private static final double PHI_TOGETHER = 9;
  private static final double DRAIN_NANOS_MAX = 20e6;
  private static final double DRAIN = 1 / 64.0;
  private static final double COARSE = 0.02;
  private static final double REFINE = 1 / 32.0;

  private IntervalChangeDetector() {}

  /**
   * Processes the gap that ends now and returns whether the interval changed.
   *
   * @param beats how far the sequence number advanced, 0 if unknown
   * @param window due times that passed without a beat
   * @param phi -log10 of the probability of losing that many beats
   */
  static boolean isFoundOut(
      long[] state, int at, long nowNanos, int beats, long window, double phi) {
    long interval = EstimateLayout.interval(state, at);
    double whole = nowNanos - EstimateLayout.last(state, at);
    double gap = whole / Math.max(1, beats);
    double noise = Math.max(OFF * interval, DEVIATIONS * EstimateLayout.deviation(state, at));
    long held = EstimateLayout.held(state, at);
    boolean goesOn = beats <= 0 && gap > (1 + OFF) * interval && agrees(state, at, gap);
    if (gap > interval + noise || goesOn) {
      EstimateLayout.held(state, at, held + Math.round(gap / interval) - 1);
      return tells(state, at, gap, beats > 0 ? SLOWER_GAPS : needed(phi));
    }
    if (gap < interval - noise) {
      EstimateLayout.held(state, at, held - 1);
      boolean drains = held > 0 || gap < Math.min(DRAIN_NANOS_MAX, DRAIN * interval);
      if (!drains) {
        return tells(state, at, gap, FASTER_GAPS);
      }
    } else {
      EstimateLayout.held(state, at, held / 2);
      if (EstimateLayout.isFoundOut(state, at)) {
        EstimateLayout.interval(state, at, bounded(interval + REFINE * (gap - interval)));
      }
    }
    EstimateLayout.telling(state, at, 0);
    EstimateLayout.tellingGap(state, at, 0);
    return false;
  }

  /** Returns how many consecutive gaps with this phi rule out loss. */
  private static int needed(double phi) {
    double needed = Math.ceil(PHI_TOGETHER / Math.max(phi, 1e-9));
    return (int) Math.max(SLOWER_GAPS, Math.min(GAPS_MAX, needed));
  }

  /** True if the gap is close to the candidate interval. */
  private static boolean agrees(long[] state, int at, double gap) {
    double before = EstimateLayout.tellingGap(state, at);
    return EstimateLayout.telling(state, at) > 0 && Math.abs(gap - before) <= AGREE * before;
  }

  private static boolean tells(long[] state, int at, double gap, int needed) {
    double before = EstimateLayout.tellingGap(state, at);
    int count = EstimateLayout.telling(state, at);
    if (!agrees(state, at, gap)) {
      EstimateLayout.tellingGap(state, at, gap);
      EstimateLayout.telling(state, at, 1);
      return false;
    }
    double mean = before + (gap - before) / (count + 1);
    if (count + 1 < needed) {
      EstimateLayout.tellingGap(state, at, mean);
      EstimateLayout.telling(state, at, count + 1);
      return false;
    }
    // The stored mean is only accurate to 1.6 %, so prefer the exact gap if the two are that close.
    double found = Math.abs(gap - mean) <= COARSE * mean ? gap : mean;
    EstimateLayout.interval(state, at, bounded(found));
    EstimateLayout.marks(state, at, 0);
    EstimateLayout.foundOut(state, at);
    return true;
  }

  private static long bounded(double interval) {
    double most = Math.min(interval, (double) ArrivalModel.INTERVAL_NANOS_MAX);
    return (long) Math.max(most, (double) ArrivalModel.INTERVAL_NANOS_MIN);
  }
}
