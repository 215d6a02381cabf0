package io.phial.node.cluster;

import static io.phial.node.cluster.HazelcastSettings.TIMINGS_MAP;
import static io.phial.node.cluster.HazelcastSettings.VIEW_KEY;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.Nanos;
import io.phial.core.placement.View;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The view store and the bus, on Hazelcast. Runs a separate clustered Vert.x, so that it can leave
 * and rejoin without affecting the node's sockets.
 *
 * <p>Gossip decides membership: {@link #memberDead} evicts a member. A node that was declared dead
 * must {@link #rejoin}, or its Hazelcast member would evict healthy peers after a pause. If
 * Hazelcast shuts down unexpectedly, this class rejoins automatically.
 *
 * <p>Reads of timings (two running, 16 queued), bus requests and body sizes are bounded, and every
 * operation has a timeout. Excess work fails immediately with {@link Reason#REFUSED}, or is dropped
 * and counted if it has no future.
 */
public final class HazelcastCluster implements ViewStore {
  private static final Logger LOG = LoggerFactory.getLogger(HazelcastCluster.class);

  /** The time between two polls of the view store. */
  public static final long PROBE_MILLIS = 1_500;

  /** An idle view store answers only the polls, and one of them may be late. */
  public static final long USABLE_SILENCE_NANOS = 2 * PROBE_MILLIS * Nanos.MILLI;

  private static final long REOPEN_SECONDS = 3;
  private static final int STOP_SECONDS_MAX = 40;
  private static final Duration FOREVER = Duration.ofMillis(Long.MAX_VALUE);

  private enum State {
    NEW,
    STARTING,
    JOINED,
    /** Between two sessions. All operations fail fast. */
    AWAY,
    STOPPED
  }

  private final ClusterOptions options;
  private final LongSupplier incarnation;
  private final Predicate<InetSocketAddress> isPeer;
  private final ClusterSeal seal;
  private final ClusterMeters meters;
  private final BusHandlers handlers;
  private final ClusterThreads threads = ClusterThreads.create();
  private final MemberEviction eviction = new MemberEviction();

  private final NodeBus bus;
  private final ViewChangeNotifier hints;
  private final HazelcastInvoker operations;
  private final ViewEpochPoller probe;
  private final ValueResealer renewal;

  private volatile State state = State.NEW;
  private volatile @Nullable HazelcastSession link;

  private @Nullable CompletableFuture<Void> rejoining;

  /**
   * Creates the view store. Call {@link #start} to join.
   *
   * @param options checked settings
   * @param incarnation this node's gossip incarnation, read at each join on any thread
   * @param isPeer tests on any thread whether gossip knows the node at a Hazelcast address; other
   *     addresses are never joined
   * @param vertx the node's own Vert.x; handlers, listeners and hints run on a context of it
   * @param keys the encryption keys and the cluster id; null for plain text
   * @param registry where the {@code phial_cluster_} meters go
   */
  public HazelcastCluster(
      ClusterOptions options,
      LongSupplier incarnation,
      Predicate<InetSocketAddress> isPeer,
      Vertx vertx,
      @Nullable CurrentKeyRing keys,
      MeterRegistry registry) {
    this.options = options;
    this.incarnation = incarnation;
    this.isPeer = isPeer;
    this.meters = new ClusterMeters(registry);
    this.seal = new ClusterSeal(options.clusterName(), options.advertisedAddress(), keys, meters);
    this.handlers = new BusHandlers(vertx);
    this.hints = new ViewChangeNotifier(handlers);
    this.bus =
        new HazelcastNodeBus(options.nodeId(), handlers, meters, threads.worker(), () -> link);
    this.operations = new HazelcastInvoker(options, meters, threads.worker(), this::joined);
    this.probe = new ViewEpochPoller(operations);
    this.renewal = new ValueResealer(seal, meters, threads, this::joined);
    meters.gauge("members", this::members);
    meters.gauge("usable", () -> isUsable() ? 1 : 0);
  }

  @Override
  public synchronized Future<Void> start() {
    if (state != State.NEW) {
      return Future.failedFuture(new IllegalStateException("state must be NEW, was " + state));
    }
    state = State.STARTING;
    renewal.start();
    var _ =
        threads
            .timer()
            .scheduleWithFixedDelay(probe::turn, PROBE_MILLIS, PROBE_MILLIS, TimeUnit.MILLISECONDS);
    // Each attempt has its timeouts. Over a slow network, a new process would do no better.
    return FutureAdapters.toCaller(onLifecycleThread("start", FOREVER, this::openUntilJoined));
  }

  /** Queues a step on the lifecycle thread. The future completes with it or times out. */
  private CompletableFuture<Void> onLifecycleThread(String what, Duration timeout, Runnable step) {
    try {
      return FutureAdapters.within(
          what, timeout, CompletableFuture.runAsync(step, threads.lifecycle()), threads.worker());
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(ClusterException.away(what));
    }
  }

  /** Runs on the lifecycle thread. */
  private void open() {
    long begun = System.nanoTime();
    boolean isFirst = new FounderElection(options, isPeer, () -> state == State.STOPPED).await();
    if (state == State.STOPPED) {
      throw ClusterException.away("start");
    }
    HazelcastSeedResolver names = new HazelcastSeedResolver(options.members(), isPeer);
    Config config = HazelcastSettings.config(options, incarnation.getAsLong(), seal, hints, names);
    if (isFirst) {
      PeerJoiner.claimEarly(config);
    }
    HazelcastSession opened = HazelcastSession.open(config, isPeer, seal, hints, this::onLost);
    opened.openBus(options, seal, handlers, meters);
    synchronized (this) {
      if (state != State.STOPPED) {
        operations.answered();
        link = opened;
        state = State.JOINED;
      }
    }
    if (link != opened) {
      opened.abandon();
      throw ClusterException.away("start");
    }
    LOG.info(
        "joined the shared store node={} cluster={} members={} ms={}",
        options.nodeId(),
        options.clusterName(),
        opened.memberCount(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
    hints.hint();
  }

  @Override
  public Future<Optional<View>> readView() {
    return operations.run(
        "read view",
        joined -> joined.view().getAsync(VIEW_KEY),
        bytes -> Optional.ofNullable(bytes).map(seal::view));
  }

  @Override
  public long viewEpoch() {
    return probe.epoch();
  }

  @Override
  public Future<Boolean> writeView(long expectedEpoch, View next) {
    if (expectedEpoch < 0 || next.epoch() <= expectedEpoch) {
      return Future.failedFuture(
          new IllegalArgumentException(
              "epoch must be above " + expectedEpoch + ", was " + next.epoch()));
    }
    return operations.run(
        "write view",
        joined ->
            joined
                .view()
                .submitToKey(VIEW_KEY, new ViewCompareAndSet(expectedEpoch, seal.pack(next))),
        swapped -> swapped);
  }

  @Override
  public void onViewHint(Runnable hint) {
    hints.add(hint);
  }

  @Override
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    return operations.run(
        "write timings",
        threads.records(),
        joined -> {
          Map<String, byte[]> sealed = new HashMap<>();
          long version = joined.clusterMillis();
          bySlot.forEach((slot, bytes) ->
              sealed.put(slot.toString(), seal.pack(TIMINGS_MAP, slot.toString(), version, bytes)));
          return joined.timings().setAllAsync(sealed);
        },
        written -> null);
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    Set<String> keys = slots.stream().mapToObj(Integer::toString).collect(Collectors.toSet());
    return operations.run(
        "read timings",
        threads.scan(),
        joined -> {
          Map<Integer, byte[]> found = new HashMap<>();
          joined
              .timings()
              .getAll(keys)
              .forEach((key, value) ->
                  seal.open(TIMINGS_MAP, key, value)
                      .ifPresent(it -> found.put(Integer.valueOf(key), it)));
          return CompletableFuture.completedFuture(found);
        },
        found -> found);
  }

  @Override
  public void memberDead(String nodeId, long last) {
    ClusterThreads.offer(threads.control(), () -> evict(nodeId, last));
  }

  private void evict(String nodeId, long last) {
    HazelcastSession joined = link;
    if (joined == null || nodeId.equals(options.nodeId())) {
      return;
    }
    int evicted = eviction.evict(joined.hazelcast(), nodeId, last);
    if (evicted > 0) {
      meters.membersEvicted.increment(evicted);
      LOG.info("cluster dropped node={} members={}", nodeId, joined.memberCount());
      eviction.endPauses(joined.hazelcast(), this::later);
    }
  }

  private void later(Runnable task, long millis) {
    Runnable started = () -> ClusterThreads.offer(threads.control(), task);
    var _ = threads.timer().schedule(started, millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public Future<Void> rejoin() {
    return FutureAdapters.toCaller(renew("declared dead"));
  }

  private synchronized CompletableFuture<Void> renew(String reason) {
    if (state == State.STOPPED || state == State.NEW) {
      return CompletableFuture.failedFuture(ClusterException.away("rejoin"));
    }
    if (rejoining != null && !rejoining.isDone()) {
      return rejoining;
    }
    meters.rejoins.increment();
    LOG.warn("rejoining the shared store node={} reason={}", options.nodeId(), reason);
    HazelcastSession old = link;
    link = null;
    state = State.AWAY;
    rejoining =
        onLifecycleThread(
            "rejoin",
            options.startTimeout(),
            () -> {
              Optional.ofNullable(old).ifPresent(HazelcastSession::abandon);
              openUntilJoined();
            });
    return rejoining;
  }

  /** Runs on the lifecycle thread. A start fails only for a cause that no new attempt would fix. */
  private void openUntilJoined() {
    while (link == null) {
      try {
        open();
      } catch (RuntimeException e) {
        if (state == State.STOPPED || (state == State.STARTING && !ClusterException.isTimeout(e))) {
          throw e;
        }
        LOG.warn("cannot join the shared store, retrying: {}", ClusterException.brief(e));
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(REOPEN_SECONDS));
      }
    }
  }

  private void onLost(HazelcastSession lost) {
    if (lost == link) {
      ClusterThreads.offer(
          threads.control(),
          () -> {
            var _ = renew("hazelcast ended");
          });
    }
  }

  @Override
  public synchronized Future<Void> stop() {
    if (state == State.STOPPED) {
      return Future.succeededFuture();
    }
    boolean started = state != State.NEW;
    state = State.STOPPED;
    if (!started) {
      threads.shutdown();
      return Future.succeededFuture();
    }
    CompletableFuture<Void> stopped =
        onLifecycleThread("stop", Duration.ofSeconds(STOP_SECONDS_MAX), this::close);
    return FutureAdapters.toCaller(stopped.whenComplete((none, failure) -> threads.shutdown()));
  }

  /** Runs on the lifecycle thread. */
  private void close() {
    HazelcastSession last = link;
    if (last == null) {
      return;
    }
    link = null;
    last.leave();
    LOG.info("left the shared store node={}", options.nodeId());
  }

  /**
   * True if joined, not merging, and an operation succeeded within {@link #USABLE_SILENCE_NANOS}.
   */
  @Override
  public boolean isUsable() {
    return joined() != null && operations.silenceNanos() < USABLE_SILENCE_NANOS;
  }

  /** Returns the running session, or null. */
  private @Nullable HazelcastSession joined() {
    HazelcastSession joined = link;
    return state == State.JOINED && joined != null && joined.isRunning() ? joined : null;
  }

  /** Returns the bus, which survives a rejoin. */
  NodeBus bus() {
    return bus;
  }

  /** Returns the current session's instance, for tests. */
  @Nullable HazelcastInstance hazelcast() {
    HazelcastSession joined = link;
    return joined == null ? null : joined.hazelcast();
  }

  @Override
  public int members() {
    HazelcastSession joined = link;
    return joined == null || !joined.isRunning() ? 0 : joined.memberCount();
  }

  @Override
  public Set<String> memberIds() {
    HazelcastSession joined = link;
    return joined == null || !joined.isRunning() ? Set.of() : joined.memberIds();
  }
}
