package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.node.cluster.ClusterStore;
import java.util.List;

/**
 * Writes the record of a job to the store after each beat, so that the next owner knows its
 * deadline. Above about 2,500 beats per second, writes wait and later beats replace earlier ones.
 * Confined to its shard's thread.
 */
final class JobBeatWriter {
  private static final int BATCH_MAX = 128;
  private static final long PAUSE_MILLIS = 50;

  private final ClientShard shard;
  private final ClusterStore store;
  private final String selfId;
  private final Runnable onChange;
  private boolean scheduled;

  private JobBeatWriter(ClientShard shard, ClusterStore store, String selfId, Runnable onChange) {
    this.shard = shard;
    this.store = store;
    this.selfId = selfId;
    this.onChange = onChange;
  }

  /**
   * Attaches a writer to a shard that has not started. It calls {@code onChange} after each batch.
   */
  static void attach(ClientShard shard, ClusterStore store, String selfId, Runnable onChange) {
    shard.shard().jobs().onChange(new JobBeatWriter(shard, store, selfId, onChange)::schedule);
  }

  private void schedule() {
    if (!scheduled) {
      scheduled = true;
      shard.later(PAUSE_MILLIS, (own, now) -> writeBatch(now));
    }
  }

  private void writeBatch(long nowNanos) {
    scheduled = false;
    if (shard.shard().jobs().takeUnsaved(BATCH_MAX, row -> write(row, nowNanos))) {
      schedule();
    }
    onChange.run();
  }

  // A final verdict and the end of a claim write the record themselves.
  private void write(int row, long nowNanos) {
    ClientRecord record = shard.record(row, selfId, nowNanos);
    if (!record.isOver()
        && !record.spec().anonymous()
        && !shard.claiming().containsKey(record.spec().id())) {
      store.putRecords(List.of(record));
    }
  }

  /**
   * Returns the wall-clock time that belongs to a task's timestamp. Tasks of a batch share one
   * timestamp, so the current time would shift a job's deadline by the age of the batch.
   */
  static long epochMillisAt(long nowNanos) {
    return System.currentTimeMillis() - Math.max(0, System.nanoTime() - nowNanos) / 1_000_000;
  }
}
