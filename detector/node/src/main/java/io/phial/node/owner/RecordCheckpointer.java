package io.phial.node.owner;

import io.phial.core.registry.ClientRecord;
import io.phial.node.store.ClusterStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Periodically rewrites the records of live clients, so that a takeover finds recent estimates and
 * the store recovers lost records. Small slices avoid bursts on the shards and the store. With many
 * clients a pass takes longer than the period; otherwise it would load the store as much as the
 * beats load this node.
 */
public final class RecordCheckpointer {
  private static final int SLICES = 64;
  private static final double RECORDS_PER_MILLI = 1;
  private static final double BUSY_SHARE = 0.1;

  /** A write costs messages for each partition of the store, so small slices go together. */
  private static final int BATCH_RECORDS = 500;

  /** Polling period while the node has no clients. */
  private static final long REST_MILLIS = 2_000;

  private final Shards clients;
  private final ClusterStore store;

  private int slice;
  private int slicesDue;
  private double credit;
  private long lossEpochMillis;

  /** After the store has lost records, one round includes DEAD and LEFT clients. */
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
      for (; slicesDue > 0; slicesDue--) {
        step();
      }
    }
  }

  /** Queues the next slice. */
  void step() {
    slice = (slice + 1) % SLICES;
    if (store.isUsable()) {
      long loss = store.lossEpochMillis();
      slicesToRepair = loss == lossEpochMillis ? Math.max(0, slicesToRepair - 1) : SLICES;
      lossEpochMillis = loss;
      clients.all().forEach(shard -> writeSlice(shard, slice, slicesToRepair > 0));
    }
  }

  private void writeSlice(ShardLoop shard, int number, boolean isRepair) {
    shard.offer(
        (asked, now) -> {
          List<ClientRecord> records = new ArrayList<>();
          asked
              .shard()
              .forEachRow(
                  row -> {
                    if (row % SLICES == number && isRepair && asked.shard().verdict(row).isOver()) {
                      asked.owner().saveAgain(asked.shard().id(row));
                    } else if (row % SLICES == number && !asked.owner().isFenced(now)) {
                      // Behind the fence, a record would be ahead of its event.
                      add(records, asked, row, now);
                    }
                  });
          store.putRecords(records);
        });
  }

  /** Queues every record now, for a graceful stop; completes when they are queued. */
  public Future<Void> writeAll() {
    return Future.join(
            clients.all().stream()
                .map(
                    shard ->
                        shard.ask(
                            (asked, now) -> {
                              List<ClientRecord> records = new ArrayList<>();
                              asked.shard().forEachRow(row -> add(records, asked, row, now));
                              store.putRecords(records);
                              return true;
                            }))
                .toList())
        .mapEmpty();
  }

  private static void add(List<ClientRecord> records, ShardLoop shard, int row, long nowNanos) {
    ClientRecord record = shard.record(row, nowNanos);
    if (!record.spec().anonymous() && !record.isOver() && !record.spec().isJob()) {
      records.add(record);
    }
  }
}
