package io.phial.chaos.benchmark.detectors;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The phi accrual detector as published: -log10 of the upper tail of a normal distribution with the
 * mean and deviation of the last gaps between beats (Hayashibara, Defago, Yared, Katayama, SRDS
 * 2004).
 *
 * <p>The tail is exact, not the logistic approximation that many implementations share, which is 13
 * % off at phi 8. The paper adds no pause and no least deviation; here the deviation is at least a
 * microsecond, so that phi stays finite after gaps without any jitter. The window starts with two
 * gaps at a quarter interval around the agreed one, because a single gap has no deviation.
 */
final class NormalPhi extends Detector {
  // A sweep asks for the same two hundred thresholds after every beat.
  private static final Map<Double, Double> QUANTILES = new ConcurrentHashMap<>();

  private final SlidingWindow gaps = new SlidingWindow(WINDOW);

  NormalPhi(long intervalNanos, long nowNanos) {
    super(nowNanos);
    gaps.add(0.75 * intervalNanos);
    gaps.add(1.25 * intervalNanos);
  }

  @Override
  void learn(long beats, long gapNanos) {
    if (beats > 0) {
      gaps.add((double) gapNanos);
    }
  }

  @Override
  public long deadlineNanos(double threshold) {
    // Unlike computeIfAbsent, get never takes a lock.
    Double known = QUANTILES.get(threshold);
    double quantile =
        known != null ? known : QUANTILES.computeIfAbsent(threshold, NormalPhi::quantile);
    return after(gaps.mean() + quantile * Math.max(1_000, gaps.deviation()));
  }

  /** Finds the y with -log10 P(Z &gt; y) = phi by bisection. */
  static double quantile(double phi) {
    double below = -40;
    for (double step = 42 + Math.sqrt(2 * phi * LN10); step > 1e-15; step /= 2) {
      if (NormalDistribution.logSurvival(below + step) > -phi * LN10) {
        below += step;
      }
    }
    return below;
  }
}
