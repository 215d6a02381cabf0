package io.phial.node.owner;

import io.phial.core.placement.Slots;
import io.phial.core.saved.ClientRecord;
import io.phial.node.store.ClusterStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Periodically rewrites the records that are out of date, so that a takeover finds recent
 * estimates. Small slices of the slots avoid bursts on the shards and the store. With many clients
 * a round takes longer than the period; otherwise it would load the store as much as the beats load
 * this node.
 */
public final class RecordCheckpointer {
  private static final int SLICES = 64;
  private static final double RECORDS_PER_MILLI = 1;
  private static final double BUSY_SHARE = 0.1;

  /** Each step visits all rows and wakes several threads, so small slices go together. */
  private static final int BATCH_RECORDS = 500;

  /** More would not fit into the store's queue, or into the time of a stop. */
  private static final int AT_STOP_MAX = 50_000;

  /** Polling period while the node has no clients. */
  private static final long REST_MILLIS = 2_000;

  private final Shards clients;
  private final ClusterStore store;

  private int slice;
  private int slicesDue;
  private double credit;
  private long lossEpochMillis;

  /** After the store has lost records, one round includes all clients. */
  private int slicesToRepair;

  /** Creates the checkpointer without starting it. */
  public RecordCheckpointer(Shards clients, ClusterStore store) {
    this.clients = clients;
    this.store = store;
  }

  /** Starts to rewrite each record once per period. */
  public void start(Vertx vertx, Duration period) {
    arm(vertx, Math.max(1, period.toMillis() / SLICES));
  }

  private void arm(Vertx vertx, long passMillis) {
    long millis = clients.size() == 0 ? Math.max(REST_MILLIS, passMillis) : passMillis;
    vertx.setTimer(
        millis,
        id -> {
          pass(millis);
          arm(vertx, passMillis);
        });
  }

  /** Credits the elapsed time and queues the next slices if the write budget allows. */
  void pass(long millis) {
    double price = (double) clients.size() / SLICES;
    // Registrations and verdicts are more urgent, and in a storm they need the processor.
    credit += millis * RECORDS_PER_MILLI * (store.recordsWaiting() > 0 ? BUSY_SHARE : 1);
    if (price > 0 && credit >= price) {
      credit = 0;
      slicesDue++;
    }
    if (slicesDue * price >= BATCH_RECORDS || slicesDue == SLICES / 4) {
      step(slicesDue);
      slicesDue = 0;
    }
  }

  /** Queues the next slices. Each is a few whole groups of the store. */
  void step(int slices) {
    BitSet slots = new BitSet(Slots.COUNT);
    for (int i = 0; i < slices; i++) {
      slice = (slice + 1) % SLICES;
      IntStream.iterate(slice, slot -> slot < Slots.COUNT, slot -> slot + SLICES)
          .forEach(slots::set);
    }
    if (store.isUsable()) {
      long loss = store.lossEpochMillis();
      slicesToRepair = loss == lossEpochMillis ? slicesToRepair : SLICES;
      lossEpochMillis = loss;
      boolean isRepair = slicesToRepair > 0;
      slicesToRepair = Math.max(0, slicesToRepair - slices);
      clients.all().forEach(shard -> shard.offer((own, now) -> write(own, slots, isRepair, now)));
    }
  }

  /** Queues all that is out of date, for a graceful stop; completes when it is queued. */
  public Future<Void> writeAll() {
    BitSet slots = new BitSet(Slots.COUNT);
    // The handover saves the clients that have missed a beat in any case.
    slots.set(0, (int) (Slots.COUNT * Math.min(1, (double) AT_STOP_MAX / clients.size())));
    return Future.join(
            clients.all().stream()
                .map(shard -> shard.ask((own, now) -> write(own, slots, false, now)))
                .toList())
        .mapEmpty();
  }

  private int write(ShardLoop shard, BitSet slots, boolean isRepair, long nowNanos) {
    List<ClientRecord> records = new ArrayList<>();
    shard
        .owner()
        .checkpoint(slots, isRepair, nowNanos, row -> records.add(shard.record(row, nowNanos)));
    store.putRecords(records);
    return records.size();
  }
}
