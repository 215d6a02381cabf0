package io.phial.node;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.node.api.Json;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.ViewStoreKind;
import io.phial.node.database.Database;
import io.phial.node.database.HistoryPruner;
import io.phial.node.database.HistoryTable;
import io.phial.node.database.SqliteDisk;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.eventloop.VertxLoop;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.replication.Peers;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ServiceStatePage;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Connects a {@link ReplicatedStore} with an event loop, the database and the event bus.
 * Thread-safe.
 */
final class ReplicationWiring implements Peers {
  private static final String ROWS = "rows";
  private static final String STORE = "rows-store";
  private static final String ASK = "rows-ask";
  private static final String FETCH = "rows-fetch";
  private static final String STATES = "rows-states";
  private static final long PRUNE_MILLIS = 2_000;
  private static final long FACT_BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;
  private static final int MEGABYTES_IN_MEMORY_MAX = 16;

  /** Enough to find a node's last proof that it ran among the blind times after it. */
  private static final int OWN_ROWS_READ = 1_000;

  final Database database;
  final SqliteDisk disk;
  final HistoryTable history;
  final ReplicatedStore replicatedStore;

  private final HistoryPruner pruner;
  private final Vertx vertx;
  private final Context context;
  private final String selfId;
  private final ClusterBackend cluster;
  private final MembershipSource gossip;

  ReplicationWiring(
      Vertx vertx,
      NodeConfig config,
      ClusterBackend cluster,
      MembershipSource gossip,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.context = DedicatedEventLoop.of(vertx);
    this.selfId = config.node().id();
    this.cluster = cluster;
    this.gossip = gossip;
    database = new Database(vertx, config.get(Settings.NODE_DATA_DIR), meters);
    disk = new SqliteDisk(database, selfId);
    int megabytes = config.get(Settings.HISTORY_MEGABYTES_MAX);
    pruner =
        new HistoryPruner(
            config.get(Settings.HISTORY_RETENTION),
            1_000_000L
                * (database.isOnDisk() ? megabytes : Math.min(megabytes, MEGABYTES_IN_MEMORY_MAX)));
    history = new HistoryTable(database, disk::keptSince);
    var options =
        new ReplicatedStore.Options(
            selfId,
            config.cluster().view() != ViewStoreKind.EMBEDDED,
            FACT_BYTES_MAX,
            new SecureRandom().nextLong());
    replicatedStore = new ReplicatedStore(options, new VertxLoop(context), disk, this);
    Gauge.builder("phial.facts.memory.used", replicatedStore.quota(), StorageQuota::shareUsed)
        .register(meters);
    Gauge.builder("phial.disk.behind", replicatedStore, it -> it.unsavedMillis() / 1e3)
        .baseUnit("seconds")
        .register(meters);
    FunctionCounter.builder("phial.events.dropped", replicatedStore, ReplicatedStore::droppedRows)
        .register(meters);
  }

  /** Opens the database, reads it and answers other nodes. Call it before the view store starts. */
  Future<Void> load() {
    return database
        .open()
        .compose(opened -> disk.dropRemovalsBeyond(StorageQuota.withReserve(FACT_BYTES_MAX)))
        .compose(small -> onCaller(replicatedStore.load()))
        .andThen(loaded -> serve());
  }

  /** Records the end of the previous incarnation, before this one overwrites it. Never fails. */
  Future<?> recordPrevious(UptimeRecorder uptime) {
    SqliteDisk.LastProcess previous = disk.previous();
    return previous == null
        ? Future.succeededFuture()
        : history
            .latest(UptimeRecorder.KIND, previous.node(), OWN_ROWS_READ)
            .andThen(read ->
                uptime.onPrevious(
                    read.succeeded() ? read.result() : List.of(), previous.seenAtMillis()))
            .otherwiseEmpty();
  }

  /** The parts that start next must not inherit this loop. */
  <T> Future<T> onCaller(Future<T> result) {
    return Future.fromCompletionStage(result.toCompletionStage(), vertx.getOrCreateContext());
  }

  private void serve() {
    cluster
        .bus()
        .listen(
            ROWS,
            body ->
                replicatedStore
                    .loop()
                    .later(
                        0,
                        () ->
                            replicatedStore.onRows(Json.decode(body.getBytes(), RowBatch.class))));
    serve(STORE, RowBatch.class, batch -> replicatedStore.onStore(batch).map(true));
    serve(
        ASK,
        InventoryRequest.class,
        question -> Future.succeededFuture(replicatedStore.onQuestion(question)));
    serve(FETCH, SequenceRange.class, replicatedStore::onFetch);
    serve(STATES, int[].class, replicatedStore::onStates);
  }

  private <T> void serve(String operation, Class<T> type, Function<T, Future<?>> handler) {
    cluster
        .bus()
        .serve(
            operation,
            body ->
                replicatedStore
                    .loop()
                    .call(() ->
                        handler
                            .apply(Json.decode(body.getBytes(), type))
                            .map(ReplicationWiring::encode)));
  }

  /** Starts to replicate. Call it once the view store has started. */
  void start() {
    SqliteDisk.LastProcess previous = disk.previous();
    replicatedStore.start(previous == null ? selfId : previous.node());
    replicatedStore.loop().later(PRUNE_MILLIS, this::prune);
  }

  private void prune() {
    disk.prune(pruner, replicatedStore.runningMillis())
        .otherwise(false)
        .onSuccess(hasMore -> {
          // With a timer alone, a flood would fill as much as the disk can take meanwhile.
          Promise<Void> due = disk.nextPruning(pruner);
          replicatedStore.loop().later(hasMore ? 0 : PRUNE_MILLIS, due::tryComplete);
          due.future().onSuccess(it -> prune());
        });
  }

  /**
   * Returns what is wrong with the disk. A node without one is not expected to have a long history.
   */
  List<String> diskProblems() {
    List<String> problems = new ArrayList<>(database.problems());
    problems.addAll(database.isOnDisk() ? pruner.problems() : List.of());
    return problems;
  }

  /** Hands this node's rows over. Never fails. */
  Future<?> leave() {
    return onCaller(replicatedStore.leave());
  }

  @Override
  public List<String> ids() {
    return replicatedStore.nodes().peers(gossip.sharing(), cluster.store().memberIds());
  }

  @Override
  public boolean hasOtherSeeds() {
    // A restored backup is meant to found a cluster.
    SqliteDisk.LastProcess previous = disk.previous();
    return (previous == null || !previous.isBackup()) && gossip.hasOtherSeeds();
  }

  @Override
  public void publish(RowBatch batch) {
    cluster.bus().publishToOthers(ROWS, encode(batch));
  }

  @Override
  public Future<?> store(String node, RowBatch batch) {
    return request(node, STORE, batch, Boolean.class);
  }

  @Override
  public Future<Inventory> ask(String node, InventoryRequest question) {
    return request(node, ASK, question, Inventory.class);
  }

  @Override
  public Future<RowBatch> fetch(String node, SequenceRange range) {
    return request(node, FETCH, range, RowBatch.class);
  }

  @Override
  public Future<ServiceStatePage> states(String node, int[] slots) {
    return request(node, STATES, slots, ServiceStatePage.class);
  }

  /** The bus completes a request on its caller's context, which is this loop. */
  private <T> Future<T> request(String node, String operation, Object body, Class<T> type) {
    return cluster
        .bus()
        .request(node, operation, encode(body), Duration.ofMillis(TIMEOUT_MILLIS))
        .map(reply -> Json.decode(reply.getBytes(), type));
  }

  private static Buffer encode(Object value) {
    return Buffer.buffer(Json.encode(value));
  }
}
