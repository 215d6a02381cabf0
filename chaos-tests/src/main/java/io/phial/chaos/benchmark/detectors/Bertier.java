package io.phial.chaos.benchmark.detectors;

/**
 * Chen's expected arrival with a margin that follows the estimate's own error, as TCP's
 * retransmission timer does (Bertier, Marin, Sens, DSN 2002; gamma 0.1, beta 1, phi 4).
 *
 * <p>The paper has no setting. Here the threshold multiplies its margin, which is at least a
 * microsecond and starts as one interval.
 */
final class Bertier extends Chen {
  private static final double GAMMA = 0.1;
  private static final double PHI = 4;

  private double delayNanos;
  private double varNanos;

  Bertier(long intervalNanos, long nowNanos) {
    super(intervalNanos, nowNanos, WINDOW);
    varNanos = intervalNanos / PHI;
  }

  @Override
  void learn(long beats, long gapNanos) {
    if (beats > 0) {
      double error = gapNanos - (aheadNanos + (double) (beats - 1) * intervalNanos) - delayNanos;
      delayNanos += GAMMA * error;
      varNanos += GAMMA * (Math.abs(error) - varNanos);
    }
    super.learn(beats, gapNanos);
  }

  @Override
  public long deadlineNanos(double threshold) {
    return after(aheadNanos + threshold * Math.max(1_000, delayNanos + PHI * varNanos));
  }
}
