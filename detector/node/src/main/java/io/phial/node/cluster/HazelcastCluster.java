package io.phial.node.cluster;

import static io.phial.node.cluster.HazelcastSettings.VIEW_KEY;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.wire.CurrentKeyRing;
import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster's memory and bus in Hazelcast. Owns its own clustered Vert.x beside the node's, so
 * that it can leave and rejoin without the node's sockets noticing.
 *
 * <p>Hazelcast follows: {@link #memberDead} drops a member at gossip's word, and a node that was
 * itself declared dead must {@link #rejoin}, because a Hazelcast member that wakes from a pause
 * otherwise evicts its healthy peers. If Hazelcast ends by itself, this rejoins by itself.
 *
 * <p>Bounds: record changes that wait, one batch under way, two scans with 16 waiting, bus requests
 * under way in each direction, the size of a body, and a time-out on every operation. What is over
 * a bound fails at once as {@link Reason#REFUSED}, or is dropped and counted where there is no
 * future.
 */
public final class HazelcastCluster implements ClusterStore, NodeBus {
  private static final Logger LOG = LoggerFactory.getLogger(HazelcastCluster.class);
  private static final long PROBE_MILLIS = 1_500;
  private static final long USABLE_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long REOPEN_SECONDS = 3;
  private static final int FLUSH_MILLIS_MAX = 2_000;
  private static final int STOP_SECONDS_MAX = 40;
  private static final int RETIRED_MAX = 100_000;
  private static final int QUEUED_RECORDS_MAX = 65_536;

  private enum State {
    NEW,
    STARTING,
    JOINED,
    /** Between two lives; everything fails fast. */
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
  private final RecordQueue queue = new RecordQueue(QUEUED_RECORDS_MAX);
  private final DeadRecordQuota retired;
  private final RecordWriter writer;
  private final RecordReader reader;
  private final BusRequests requests;
  private final ViewChangeNotifier hints;
  private final HazelcastInvoker operations;
  private final StoreProbe probe;
  private final ValueResealer renewal;

  private volatile State state = State.NEW;
  private volatile @Nullable HazelcastSession link;

  private @Nullable CompletableFuture<Void> rejoining;

  /**
   * Creates it; {@link #start} joins.
   *
   * @param options checked settings
   * @param incarnation this node's one in gossip when it joins; any thread
   * @param isPeer true for the Hazelcast address of a node that gossip knows: others are not
   *     joined, whatever listens there; any thread
   * @param vertx the node's own Vert.x; handlers, listeners and hints run on a context of it
   * @param keys seal what leaves this process, and hold the cluster's id; null for plain text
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
    this.seal = new ClusterSeal(options.clusterName(), keys, meters);
    this.handlers = new BusHandlers(vertx);
    this.hints = new ViewChangeNotifier(handlers);
    this.retired = new DeadRecordQuota(RETIRED_MAX, options.deadRetention(), meters);
    this.writer = new RecordWriter(queue, options, seal, meters, this::clients, threads);
    this.reader = new RecordReader(queue, options, meters, threads);
    this.requests =
        new BusRequests(options.nodeId(), handlers, meters, threads.worker(), () -> link);
    this.operations = new HazelcastInvoker(options, meters, threads.worker(), this::joined);
    this.probe =
        new StoreProbe(
            operations, this::joined, threads.scan(), () -> renewed("bus registration lost"));
    this.renewal = new ValueResealer(seal, options, meters, threads, this::joined);
    meters.gauge("phial_cluster_record_queue", "Record changes not yet written", queue::size);
    meters.gauge("phial_cluster_members", "Members that Hazelcast sees", this::members);
    meters.gauge("phial_cluster_usable", "1 while operations succeed", () -> isUsable() ? 1 : 0);
  }

  @Override
  public synchronized Future<Void> start() {
    if (state != State.NEW) {
      return Future.failedFuture(new IllegalStateException("state must be NEW, was " + state));
    }
    state = State.STARTING;
    renewal.start();
    var unused =
        threads
            .timer()
            .scheduleWithFixedDelay(probe::turn, PROBE_MILLIS, PROBE_MILLIS, TimeUnit.MILLISECONDS);
    return FutureAdapters.toCaller(inLife("start", options.startTimeout(), this::open));
  }

  /** Runs a step in the order of the lives; the future ends with it or by the time-out. */
  private CompletableFuture<Void> inLife(String what, Duration timeout, Runnable step) {
    try {
      return FutureAdapters.within(
          what, timeout, CompletableFuture.runAsync(step, threads.life()), threads.worker());
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(ClusterException.away(what));
    }
  }

  /** On the life thread. */
  private void open() {
    long begun = System.nanoTime();
    new FounderElection(options, isPeer, () -> state == State.STOPPED).await();
    if (state == State.STOPPED) {
      throw ClusterException.away("start");
    }
    HazelcastSeedResolver names = new HazelcastSeedResolver(options.members(), isPeer);
    Config config = HazelcastSettings.config(options, incarnation.getAsLong(), seal, hints, names);
    HazelcastSession opened = HazelcastSession.open(config, seal, hints, this::onLost);
    opened.openBus(options, seal.bus(), handlers, meters);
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
        "cluster joined node={} cluster={} members={} ms={}",
        options.nodeId(),
        options.clusterName(),
        opened.memberCount(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
    writer.kick();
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
  public void putRecords(Collection<ClientRecord> records) {
    records.forEach(record -> enqueue(record.spec().id(), RecordChange.put(record)));
    writer.kick();
  }

  @Override
  public void retireRecords(Collection<ClientRecord> records) {
    for (ClientRecord record : records) {
      boolean stays = retired.take(System.nanoTime());
      enqueue(record.spec().id(), stays ? RecordChange.retire(record) : RecordChange.REMOVE);
    }
    writer.kick();
  }

  @Override
  public void removeRecords(Collection<String> ids) {
    ids.forEach(id -> enqueue(id, RecordChange.REMOVE));
    writer.kick();
  }

  @Override
  public void withdrawRecord(String id) {
    queue.forget(id);
  }

  @Override
  public int recordsWaiting() {
    return queue.size();
  }

  private void enqueue(String id, RecordChange change) {
    meters.recordsDropped.increment(queue.offer(id, change));
  }

  @Override
  public Future<Optional<ClientRecord>> readRecord(String id) {
    RecordChange pending = queue.pending(id);
    return operations.run(
        "read record",
        joined ->
            pending == null
                ? joined.clients().getAsync(id)
                : CompletableFuture.<byte @Nullable []>completedFuture(null),
        bytes ->
            pending != null
                ? pending.record()
                : Optional.ofNullable(bytes).flatMap(packed -> seal.record(id, packed)));
  }

  @Override
  public Future<List<ClientRecord>> readRecords(BitSet slots, Collection<String> homes) {
    RecordFilter filter = new RecordFilter(seal, slots, homes);
    return operations.run(
        "read records", joined -> reader.read(joined.scan(), filter), records -> records);
  }

  @Override
  public Future<Void> appendEvents(List<byte[]> entries) {
    SharedLog.checkEntries(entries);
    return entries.isEmpty()
        ? Future.succeededFuture()
        : operations.run("append events", joined -> joined.log().append(entries), end -> null);
  }

  @Override
  public Future<LogPage> readEvents(long from, int max) {
    return operations.run(
        "read events", threads.log(), joined -> joined.log().read(from, max), page -> page);
  }

  @Override
  public Future<Optional<byte[]>> readMark(String name) {
    return operations.run("read mark", joined -> joined.log().mark(name), mark -> mark);
  }

  @Override
  public Future<Void> writeMark(String name, long version, byte[] mark) {
    SharedLog.checkMark(name, mark);
    return operations.run(
        "write mark", joined -> joined.log().mark(name, version, mark), written -> null);
  }

  @Override
  public void memberDead(String nodeId, long last) {
    execute(threads.control(), () -> evict(nodeId, last));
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
    Runnable started = () -> execute(threads.control(), task);
    var unused = threads.timer().schedule(started, millis, TimeUnit.MILLISECONDS);
  }

  private static void execute(ExecutorService executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("a task came after the stop, or beyond the bound of its queue");
    }
  }

  @Override
  public Future<Void> rejoin() {
    meters.recordsDropped.increment(queue.clear());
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
    LOG.warn("cluster rejoins node={} reason={}", options.nodeId(), reason);
    HazelcastSession old = link;
    link = null;
    state = State.AWAY;
    rejoining = inLife("rejoin", options.startTimeout(), () -> reopen(old));
    return rejoining;
  }

  /** On the life thread. Tries again later when it fails: a node must not stay away for good. */
  private void reopen(@Nullable HazelcastSession old) {
    if (old != null) {
      old.abandon();
    }
    try {
      open();
    } catch (RuntimeException e) {
      if (state == State.AWAY) {
        LOG.warn(
            "cluster rejoin failed node={}, again in {} s: {}",
            options.nodeId(),
            REOPEN_SECONDS,
            ClusterException.brief(e));
        var unused = threads.timer().schedule(this::reopenLater, REOPEN_SECONDS, TimeUnit.SECONDS);
      }
      throw e;
    }
  }

  private void reopenLater() {
    execute(
        threads.life(),
        () -> {
          if (state == State.AWAY && link == null) {
            try {
              reopen(null);
            } catch (RuntimeException e) {
              LOG.debug("the next try is scheduled", e);
            }
          }
        });
  }

  private void onLost(HazelcastSession lost) {
    if (lost == link) {
      execute(threads.control(), () -> renewed("hazelcast ended"));
    }
  }

  private void renewed(String reason) {
    var unused = renew(reason);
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
        inLife("stop", Duration.ofSeconds(STOP_SECONDS_MAX), this::close);
    return FutureAdapters.toCaller(stopped.whenComplete((none, failure) -> threads.shutdown()));
  }

  /** On the life thread. */
  private void close() {
    HazelcastSession last = link;
    if (last == null) {
      return;
    }
    writer.flush(FLUSH_MILLIS_MAX, last::isRunning);
    link = null;
    last.leave();
    LOG.info("cluster left node={} unwritten={}", options.nodeId(), queue.size());
  }

  /** True while joined, not merging, and something was answered within the last 3 s. */
  @Override
  public boolean isUsable() {
    return joined() != null && operations.silenceNanos() < USABLE_SILENCE_NANOS;
  }

  /** The life under way, or null while there is none that runs. */
  private @Nullable HazelcastSession joined() {
    HazelcastSession joined = link;
    return state == State.JOINED && joined != null && joined.isRunning() ? joined : null;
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
  public Future<Buffer> request(String nodeId, String operation, Buffer body, Duration timeout) {
    return requests.request(nodeId, operation, body, timeout);
  }

  /** Tells this node always; the others only while joined. Bodies over the bound are dropped. */
  @Override
  public void publish(String topic, Buffer body) {
    requests.publish(topic, body);
  }

  /** The instance of the life under way, for the tests of this package. */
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

  private @Nullable IMap<String, byte[]> clients() {
    HazelcastSession joined = link;
    return joined == null || !joined.isRunning() ? null : joined.clients();
  }
}
