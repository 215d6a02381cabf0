package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.node.cluster.ClusterStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Periodically rewrites the records of live clients, so that a takeover finds recent estimates and
 * the store recovers lost records. Small slices avoid bursts on the shards and the store. With many
 * clients a pass takes longer than the period; otherwise it would load the store as much as the
 * beats load this node.
 */
final class RecordCheckpointer {
  private static final int SLICES = 64;
  private static final double RECORDS_PER_MILLI = 1;
  private static final double BUSY_SHARE = 0.1;

  /** Polling period while the node has no clients. */
  private static final long REST_MILLIS = 2_000;

  private final ClientShards clients;
  private final ClusterStore store;
  private final String selfId;
  private final Map<ClientShard, RecordRepairer> repairers = new ConcurrentHashMap<>();
  private int slice;
  private double credit;

  RecordCheckpointer(ClientShards clients, ClusterStore store, String selfId) {
    this.clients = clients;
    this.store = store;
    this.selfId = selfId;
  }

  void start(Vertx vertx, Duration period) {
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

  /** Credits the elapsed time and queues the next slice if the write budget allows. */
  void pass(long millis) {
    double price = (double) clients.size() / SLICES;
    // Registrations and verdicts are more urgent, and in a storm they need the processor.
    credit += millis * RECORDS_PER_MILLI * (store.recordsWaiting() > 0 ? BUSY_SHARE : 1);
    if (price > 0 && credit >= price) {
      credit = 0;
      step();
    }
  }

  /** Queues the next slice. */
  void step() {
    slice = (slice + 1) % SLICES;
    if (store.isUsable()) {
      int number = slice;
      clients.all().forEach(shard -> writeSlice(shard, number));
    }
  }

  private void writeSlice(ClientShard shard, int number) {
    shard.offer(
        (asked, now) -> {
          List<ClientRecord> records = new ArrayList<>();
          asked
              .shard()
              .forEachRow(
                  row -> {
                    if (row % SLICES == number) {
                      add(records, asked, row, now);
                    }
                  });
          store.putRecords(records);
        });
  }

  /** Queues every record now, for a graceful stop; completes when they are queued. */
  Future<Void> writeAll() {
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

  // A disconnected client may have moved. Its record belongs to the node that holds the connection.
  private void add(List<ClientRecord> records, ClientShard asked, int row, long nowNanos) {
    ClientRecord record = asked.record(row, selfId, nowNanos);
    ClientSpec spec = record.spec();
    boolean over = record.verdict() == Verdict.DEAD || record.verdict() == Verdict.LEFT;
    boolean elsewhere = spec.transport() == Transport.TCP && asked.connection(spec.id()) == null;
    boolean claimed = asked.claiming().containsKey(spec.id());
    if (spec.anonymous() || over || claimed) {
      return;
    }
    if (elsewhere) {
      repairers.computeIfAbsent(asked, own -> new RecordRepairer(own, store, selfId)).check(record);
    } else {
      records.add(record);
    }
  }
}
