package io.phial.node.replication;

import io.vertx.core.Future;
import java.util.BitSet;
import java.util.Map;

/**
 * Keeps the last {@linkplain io.phial.core.record.ServiceTiming timings} that were written for each
 * slot.
 */
public interface ServiceTimingStore {
  /** Replaces the timings of some slots. */
  Future<Void> writeTimings(Map<Integer, byte[]> bySlot);

  /** Reads the timings of those of some slots that have any. */
  Future<Map<Integer, byte[]>> readTimings(BitSet slots);
}
