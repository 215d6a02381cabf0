package io.phial.node.cluster;

import io.micrometer.core.instrument.Counter;
import java.time.Duration;

/**
 * How many records of clients that are over one node may leave in the store: so many in each
 * retention, so never more than twice as many at a time. What finds no room is counted.
 * Thread-safe.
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

  /** True when one more may stay. */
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
