package io.phial.bench;

import io.phial.core.phi.PhiOptions;
import io.phial.core.phi.SingleSubjectPhi;

/** Phial used like the other detectors: one object per client, without a shard or verdicts. */
final class SubjectFleet extends Fleet<SingleSubjectPhi> {
  private static final long SECOND_NANOS = 1_000_000_000L;

  private long sequence;

  /**
   * Creates the detector.
   *
   * @param ids exactly one client id
   */
  SubjectFleet(String[] ids, long nowNanos) {
    super(
        ids,
        new SingleSubjectPhi[ids.length],
        () -> new SingleSubjectPhi(PhiOptions.defaults(), SECOND_NANOS, nowNanos));
  }

  @Override
  double beat(SingleSubjectPhi estimate, long nanos, long laterNanos) {
    estimate.onBeat(++sequence, nanos, true);
    return estimate.phi(laterNanos);
  }
}
