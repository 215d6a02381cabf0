package io.phial.node.store;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.ClientRecordCodec;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory store and bus of a single node. Uses no Hazelcast, threads or ports.
 *
 * <p>No other node can take over, so the shards alone hold the clients. The store holds only the
 * records that a warm restart hands to them. Scans hold the lock and run on the caller's thread.
 */
public final class SingleNodeCluster implements ClusterStore {
  private final ClusterMeters meters;
  private final NodeBus bus;
  private final ViewChangeNotifier hints;
  private final Map<String, byte[]> records = new HashMap<>();
  private final Map<String, byte[]> marks = new HashMap<>();
  private @Nullable View view;
  private volatile boolean running;

  /**
   * Creates the store.
   *
   * @param nodeId this node's id
   * @param vertx the node's Vert.x; handlers, listeners and hints run on a context of it
   * @param registry where the {@code phial_cluster_} meters go
   */
  public SingleNodeCluster(String nodeId, Vertx vertx, MeterRegistry registry) {
    this.meters = new ClusterMeters(registry);
    BusHandlers handlers = new BusHandlers(vertx);
    this.bus = new ClusterBus(nodeId, handlers, meters, Runnable::run, null);
    this.hints = new ViewChangeNotifier(handlers);
    meters.gauge("members", this::members);
    meters.gauge("usable", () -> running ? 1 : 0);
  }

  @Override
  public Future<Void> start() {
    running = true;
    return done();
  }

  @Override
  public Future<Optional<View>> readView() {
    return operate("read view", () -> Optional.ofNullable(view));
  }

  @Override
  public synchronized long viewEpoch() {
    return view == null ? 0 : view.epoch();
  }

  @Override
  public Future<Boolean> writeView(long expectedEpoch, View next) {
    if (expectedEpoch < 0 || next.epoch() <= expectedEpoch) {
      return Future.failedFuture(
          new IllegalArgumentException(
              "epoch must be above " + expectedEpoch + ", was " + next.epoch()));
    }
    return operate("write view", () -> swap(expectedEpoch, next));
  }

  private boolean swap(long expectedEpoch, View next) {
    View current = view;
    if ((current == null ? 0 : current.epoch()) != expectedEpoch) {
      return false;
    }
    view = next;
    hints.hint();
    return true;
  }

  @Override
  public void onViewHint(Runnable hint) {
    hints.add(hint);
  }

  @Override
  public synchronized void putRecords(Collection<ClientRecord> changed) {
    changed.forEach(record -> records.put(record.spec().id(), ClientRecordCodec.encode(record)));
    meters.recordsWritten.increment(changed.size());
  }

  @Override
  public synchronized void retireRecords(Collection<ClientRecord> over) {
    over.forEach(record -> records.remove(record.spec().id()));
    meters.recordsWritten.increment(over.size());
  }

  @Override
  public Future<Void> whenWritten(String id) {
    return Future.succeededFuture();
  }

  @Override
  public Future<Void> whenWritten(BitSet slots) {
    return Future.succeededFuture();
  }

  @Override
  public int recordsWaiting() {
    return 0;
  }

  @Override
  public Future<List<ClientRecord>> readRecords(BitSet slots) {
    return operate("read records", () -> find(slots));
  }

  private List<ClientRecord> find(BitSet slots) {
    return records.entrySet().stream()
        .filter(entry -> slots.get(Slots.slotOf(entry.getKey())))
        .map(entry -> SharedValueDecoder.decode(entry.getValue()))
        .toList();
  }

  @Override
  public synchronized void removeRecord(String id) {
    records.remove(id);
  }

  @Override
  public Future<Optional<byte[]>> readMark(String name) {
    return operate("read mark", () -> Optional.ofNullable(marks.get(name)));
  }

  @Override
  public Future<Void> writeMark(String name, long version, byte[] mark) {
    return operate("write mark", () -> marks.put(name, mark)).mapEmpty();
  }

  private <T extends @Nullable Object> Future<T> operate(
      String what, Supplier<? extends T> operation) {
    if (!running) {
      return Future.failedFuture(ClusterException.away(what));
    }
    synchronized (this) {
      meters.operation(what, true);
      return done(operation.get());
    }
  }

  private static Future<Void> done() {
    return done(true).mapEmpty();
  }

  private static <T> Future<T> done(T value) {
    return FutureAdapters.toCaller(CompletableFuture.completedFuture(value));
  }

  /** There is no other member. */
  @Override
  public void memberDead(String deadId, long incarnation) {}

  /** Keeps all state, because there is no cluster to rejoin. */
  @Override
  public Future<Void> rejoin() {
    return running ? done() : Future.failedFuture(ClusterException.away("rejoin"));
  }

  @Override
  public Future<Void> stop() {
    running = false;
    return done();
  }

  @Override
  public int members() {
    return running ? 1 : 0;
  }

  @Override
  public boolean isUsable() {
    return running;
  }

  /** Returns the bus, which reaches only this node. */
  NodeBus bus() {
    return bus;
  }
}
