package io.phial.node.store;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.node.store.ClusterException.Reason;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory store and bus of a single node. Uses no Hazelcast, threads or ports.
 *
 * <p>Above {@code recordsMax} records, an arbitrary one is dropped and counted. Scans hold the lock
 * and run on the caller's thread; 100,000 records take about 10 ms.
 */
public final class SingleNodeCluster implements ClusterStore, NodeBus {
  private final String nodeId;
  private final int recordsMax;
  private final ClusterMeters meters;
  private final BusHandlers handlers;
  private final ViewChangeNotifier hints;
  private final CompactRecordMap records = new CompactRecordMap(Slots.COUNT);
  private final InMemoryLog log;
  private @Nullable View view;
  private volatile boolean running;

  /**
   * Creates the store.
   *
   * @param nodeId this node's id
   * @param vertx the node's Vert.x; handlers, listeners and hints run on a context of it
   * @param recordsMax records kept
   * @param eventsMax entries of the event log kept
   * @param registry where the {@code phial_cluster_} meters go
   */
  public SingleNodeCluster(
      String nodeId, Vertx vertx, int recordsMax, int eventsMax, MeterRegistry registry) {
    if (eventsMax < 1) {
      throw new IllegalArgumentException("eventsMax must be at least 1, was " + eventsMax);
    }
    if (recordsMax < 1) {
      throw new IllegalArgumentException("recordsMax must be at least 1, was " + recordsMax);
    }
    this.nodeId = nodeId;
    this.recordsMax = recordsMax;
    this.log = new InMemoryLog(eventsMax);
    this.meters = new ClusterMeters(registry);
    this.handlers = new BusHandlers(vertx);
    this.hints = new ViewChangeNotifier(handlers);
    meters.gauge("phial_cluster_members", this::members);
    meters.gauge("phial_cluster_usable", () -> running ? 1 : 0);
  }

  @Override
  public Future<Void> start() {
    running = true;
    return done(null);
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
  public void putRecords(Collection<ClientRecord> changed) {
    synchronized (this) {
      for (ClientRecord record : changed) {
        put(record);
      }
    }
    meters.recordsWritten.increment(changed.size());
  }

  private void put(ClientRecord record) {
    String id = record.spec().id();
    int slot = Slots.slotOf(id);
    if (records.size() >= recordsMax && records.get(slot, id) == null) {
      records.removeAny();
      meters.recordsDropped.increment();
    }
    records.put(slot, id, ClientRecordCodec.encode(record));
  }

  @Override
  public void retireRecords(Collection<ClientRecord> over) {
    synchronized (this) {
      over.forEach(record -> records.remove(Slots.slotOf(record.spec().id()), record.spec().id()));
    }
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
    List<ClientRecord> found = new ArrayList<>();
    slots.stream()
        .forEach(
            slot -> records.forEach(slot, bytes -> found.add(SharedValueDecoder.decode(bytes))));
    return found;
  }

  @Override
  public Future<Void> appendEvents(List<byte[]> entries) {
    SharedLog.checkEntries(entries);
    return operate(
        "append events",
        () -> {
          log.append(entries);
          return null;
        });
  }

  @Override
  public boolean isLasting() {
    return true;
  }

  @Override
  public Future<LogPage> readEvents(long from, int max) {
    return operate("read events", () -> log.read(from, max));
  }

  @Override
  public Future<Optional<byte[]>> readMark(String name) {
    return operate("read mark", () -> log.mark(name));
  }

  @Override
  public Future<Void> writeMark(String name, long version, byte[] mark) {
    SharedLog.checkMark(name, mark);
    return operate("write mark", () -> log.mark(name, mark))
        .compose(
            kept ->
                kept
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        new ClusterException(Reason.REFUSED, "write mark: too many marks")));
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

  private static <T extends @Nullable Object> Future<T> done(T value) {
    return FutureAdapters.toCaller(CompletableFuture.completedFuture(value));
  }

  /** There is no other member. */
  @Override
  public void memberDead(String deadId, long incarnation) {}

  /** Keeps all state, because there is no cluster to rejoin. */
  @Override
  public Future<Void> rejoin() {
    return running ? done(null) : Future.failedFuture(ClusterException.away("rejoin"));
  }

  @Override
  public Future<Void> stop() {
    running = false;
    return done(null);
  }

  @Override
  public int members() {
    return running ? 1 : 0;
  }

  @Override
  public boolean isUsable() {
    return running;
  }

  @Override
  public void serve(String operation, Handler handler) {
    handlers.serve(operation, handler);
  }

  @Override
  public void listen(String topic, Consumer<Buffer> listener) {
    handlers.listen(topic, listener);
  }

  @Override
  public Future<Buffer> request(String target, String operation, Buffer body, Duration timeout) {
    if (!target.equals(nodeId)) {
      return Future.failedFuture(
          new ClusterException(Reason.UNKNOWN, "node " + target + " is not known"));
    }
    CompletableFuture<Buffer> answer =
        handlers
            .bounded(body)
            .compose(b -> handlers.answer(new BusFrame(operation, b.copy())))
            .toCompletionStage()
            .toCompletableFuture();
    Executor here = Runnable::run;
    return FutureAdapters.toCaller(
        FutureAdapters.within(operation + " of " + target, timeout, answer, here));
  }

  @Override
  public void publish(String topic, Buffer body) {
    if (body.length() > BusHandlers.BODY_BYTES_MAX) {
      meters.publicationsDropped.increment();
    } else {
      handlers.hear(new BusFrame(topic, body.copy()));
    }
  }
}
