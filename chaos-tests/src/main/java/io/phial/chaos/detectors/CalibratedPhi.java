package io.phial.chaos.detectors;

import io.phial.core.phi.ArrivalModel;

/**
 * One client of a cohort that shares Phial's model. As in a shard, the client's estimate does not
 * learn from beats that arrive after {@code learnPhi} is reached.
 */
final class CalibratedPhi extends Detector {
  private final ArrivalModel model;
  private final double learnPhi;
  private final long[] state = new long[ArrivalModel.WORDS];

  CalibratedPhi(ArrivalModel model, double learnPhi, long intervalNanos, long nowNanos) {
    super(nowNanos);
    this.model = model;
    this.learnPhi = learnPhi;
    model.start(state, 0, intervalNanos, nowNanos);
  }

  @Override
  void learn(long beats, long gapNanos) {
    boolean isInTime = lastNanos() - deadlineNanos(learnPhi) < 0;
    model.onArrival(state, 0, lastNanos(), (int) Math.min(beats, Integer.MAX_VALUE), isInTime);
  }

  @Override
  public void onInterval(long intervalNanos) {
    model.changeInterval(state, 0, intervalNanos, lastNanos());
  }

  @Override
  public long deadlineNanos(double threshold) {
    return model.deadlineNanos(state, 0, threshold);
  }
}
