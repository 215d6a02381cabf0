package io.phial.node.store;

import io.micrometer.core.instrument.Counter;
import java.time.Duration;

/**
 * Limits how many DEAD and LEFT records one node stores per retention period. At most twice that
 * number exist at any time. Records over the quota are counted. Thread-safe.
 */
final class DeadRecordQuota {
  private final int max;
  private final long retentionNanos;
  private final Counter leftOut;
  private long sinceNanos;
  private int taken;

  DeadRecordQuota(int max, Duration retention, ClusterMeters meters) {
    this.max = max;
    this.retentionNanos = retention.toNanos();
    this.leftOut = meters.recordsLeftOut;
  }

  /** Reserves quota for one record and returns whether it succeeded. */
  synchronized boolean take(long nowNanos) {
    if (taken == 0 || nowNanos - sinceNanos >= retentionNanos) {
      sinceNanos = nowNanos;
      taken = 0;
    }
    boolean free = retentionNanos > 0 && taken < max;
    taken += free ? 1 : 0;
    if (!free && retentionNanos > 0) {
      leftOut.increment();
    }
    return free;
  }
}
