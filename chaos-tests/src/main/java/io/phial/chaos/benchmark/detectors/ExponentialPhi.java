package io.phial.chaos.benchmark.detectors;

/**
 * Phi under an exponential distribution of gaps, as Cassandra computes it: silence / (mean gap * ln
 * 10). Like Cassandra, it starts with one gap of two intervals and never learns a longer one.
 */
final class ExponentialPhi extends Detector {
  private final SlidingWindow gaps = new SlidingWindow(WINDOW);
  private final double gapNanosMax;

  ExponentialPhi(long intervalNanos, long nowNanos) {
    super(nowNanos);
    gapNanosMax = 2.0 * intervalNanos;
    gaps.add(gapNanosMax);
  }

  @Override
  void learn(long beats, long gapNanos) {
    if (beats > 0 && gapNanos <= gapNanosMax) {
      gaps.add((double) gapNanos);
    }
  }

  @Override
  public long deadlineNanos(double threshold) {
    return after(threshold * Math.max(1, gaps.mean() * LN10));
  }
}
