package io.phial.chaos.benchmark.detectors;

import io.phial.phi.model.PhiModel;

/** Phial's model alone, without the floor and the ceiling. */
final class PhialPhi extends Detector {
  private final long[] state = new long[PhiModel.WORDS];

  PhialPhi(long intervalNanos, long nowNanos) {
    super(nowNanos);
    PhiModel.start(state, 0, intervalNanos, nowNanos);
  }

  @Override
  void learn(long beats, long gapNanos) {
    PhiModel.onArrival(state, 0, lastNanos(), (int) Math.min(beats, Integer.MAX_VALUE));
  }

  @Override
  public void onInterval(long intervalNanos) {
    PhiModel.changeInterval(state, 0, intervalNanos, lastNanos());
  }

  @Override
  public long deadlineNanos(double threshold) {
    return PhiModel.deadlineNanos(state, 0, threshold);
  }
}
