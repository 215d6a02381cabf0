package io.phial.node.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.View;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory view store and bus of a single node. Uses no Hazelcast, threads or ports.
 *
 * <p>No other node can take over, so it keeps no timings.
 */
public final class SingleNodeCluster implements ViewStore {
  private final ClusterMeters meters;
  private final NodeBus bus;
  private final ViewChangeNotifier hints;
  private @Nullable View view;
  private volatile boolean running;

  /**
   * Creates the view store.
   *
   * @param nodeId this node's id
   * @param vertx the node's Vert.x; handlers, listeners and hints run on a context of it
   * @param registry where the {@code phial_cluster_} meters go
   */
  public SingleNodeCluster(String nodeId, Vertx vertx, MeterRegistry registry) {
    this.meters = new ClusterMeters(registry);
    BusHandlers handlers = new BusHandlers(vertx);
    this.bus = new HazelcastNodeBus(nodeId, handlers, meters, Runnable::run, null);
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
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    return done();
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    return done(Map.of());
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
