package io.phial.node.owner;

import io.phial.core.placement.Slots;
import io.phial.core.saved.ClientRecord;
import io.phial.membership.net.GossipLoop;
import io.phial.node.config.NodeConfig;
import io.phial.node.disk.Database;
import io.phial.node.disk.SavedClients;
import io.phial.node.disk.SavedNodeState;
import io.phial.node.store.ClusterStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves this node's services and the known nodes, and restores them after a restart of the whole
 * cluster. Does nothing without a data directory.
 *
 * <p>The first node writes a random name, the era, into an empty store. If the era differs from the
 * saved one, the whole cluster restarted and this node restores the records that the store lacks.
 * If it matches, the other nodes have newer records and the saved clients are ignored. Services
 * that were last heard over {@value #AGE_DAYS_MAX} days ago are skipped.
 */
public final class WarmRestart {
  private static final Logger LOG = LoggerFactory.getLogger(WarmRestart.class);
  private static final int AGE_DAYS_MAX = 7;
  private static final int CHUNK = 4_096;
  private static final long CHUNK_MILLIS = 200;
  private static final long BUSY_MILLIS = 50;
  private static final long WRITTEN_MILLIS_MAX = 10_000;
  private static final long RETRY_MILLIS = 500;
  private static final long ERA_MILLIS = 1_000;

  /** Leaves most of the time of a stop for the handover, also with a disk that hangs. */
  private static final long LAST_ROUND_MILLIS_MAX = 3_000;

  private static final String ERA_MARK = "era";
  private static final String RESTART_MARK = "restart";

  private final Vertx vertx;
  private final Shards clients;
  private final ClusterStore store;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final Database database;
  private final SavedClients saved;
  private final DiskCheckpointer checkpointer;
  private final long startNanosMax;
  private volatile SavedNodeState memory = SavedNodeState.NONE;
  private volatile String era = "";
  private volatile int formatLevel;
  private volatile boolean started;
  private Future<?> round = Future.succeededFuture();
  private boolean isStopped;

  /** Creates it without reading anything. */
  public WarmRestart(
      Vertx vertx,
      NodeConfig config,
      Shards clients,
      ClusterStore store,
      Supplier<GossipLoop.Snapshot> gossip,
      Database database) {
    this.vertx = vertx;
    this.clients = clients;
    this.store = store;
    this.gossip = gossip;
    this.database = database;
    this.startNanosMax = config.cluster().startTimeout().toNanos();
    this.saved = new SavedClients(vertx, database, NodeConfig.withReserve(config.clients().max()));
    this.checkpointer = new DiskCheckpointer(vertx, clients, saved);
  }

  /** Returns the table that takes each change of a client. */
  public SavedClients saved() {
    return saved;
  }

  /** Returns what a restart would lose for lack of a data directory, one sentence each. */
  public List<String> problems() {
    // Other clients are back within seconds of a restart. A job that has died never is.
    return !database.isOnDisk()
            && clients.all().stream().anyMatch(shard -> shard.gauges().hasJobsSeen)
        ? List.of(
            "this node watches jobs but has no node.data-dir, so a restart of all nodes forgets them")
        : List.of();
  }

  /** Saves a higher format level at once, so that it survives a crash of all nodes. */
  public void onFormatLevel(int level) {
    if (started && level > formatLevel) {
      formatLevel = level;
      saveNodes();
    }
  }

  /** Reads the saved nodes. Call it once the database is open. */
  public Future<SavedNodeState> load() {
    return SavedNodeState.read(database)
        .andThen(
            read -> {
              memory = read.succeeded() ? read.result() : memory;
              formatLevel = memory.formatLevel();
            });
  }

  /** Returns the saved state that this node was started with. */
  public SavedNodeState memory() {
    return memory;
  }

  /**
   * Restores the records that the store has lost. Call after joining the store.
   *
   * @return true if records were restored, so that all nodes should reload their slots
   */
  public Future<Boolean> revive() {
    store
        .readMark(RESTART_MARK)
        .map(mark -> mark.map(WarmRestart::text).map(Long::parseLong))
        .onSuccess(millis -> millis.ifPresent(at -> awaitClients(System.currentTimeMillis() - at)))
        .onFailure(e -> LOG.warn("cannot read when the cluster restarted: {}", e.toString()));
    if (!database.isOnDisk()) {
      return Future.succeededFuture(false);
    }
    return reviveUntil(System.nanoTime() + startNanosMax)
        .otherwise(
            e -> {
              LOG.warn("cannot restore the saved clients: {}", e.toString());
              database.onLoss("the store did not take its saved clients", 0);
              return false;
            });
  }

  // A store that has just formed may time out or merge. Giving up would lose the saved clients,
  // because the next checkpoint deletes them.
  private Future<Boolean> reviveUntil(long endNanos) {
    return currentEra()
        .compose(
            now -> {
              era = now;
              return now.equals(memory.era()) ? Future.succeededFuture(false) : give();
            })
        .recover(
            e -> {
              if (System.nanoTime() - endNanos >= 0) {
                return Future.failedFuture(e);
              }
              LOG.warn("warm restart is waiting for the store: {}", e.toString());
              return vertx.timer(RETRY_MILLIS).compose(waited -> reviveUntil(endNanos));
            });
  }

  private Future<String> currentEra() {
    return store
        .readMark(ERA_MARK)
        .compose(
            found ->
                found.isPresent()
                    ? Future.succeededFuture(text(found.get()))
                    : store
                        .writeMark(ERA_MARK, 1, bytes(UUID.randomUUID().toString()))
                        .compose(written -> store.readMark(ERA_MARK))
                        .map(mark -> mark.map(WarmRestart::text).orElse("")));
  }

  private Future<Boolean> give() {
    return saved
        .read(WarmRestart::isRecent)
        .compose(
            records ->
                records.isEmpty()
                    ? Future.succeededFuture(false)
                    : store
                        .readRecords(slotsOf(records))
                        .compose(held -> announceAndPut(lacking(records, held))));
  }

  private static BitSet slotsOf(List<ClientRecord> records) {
    BitSet slots = new BitSet(Slots.COUNT);
    records.forEach(record -> slots.set(Slots.slotOf(record.spec().id())));
    return slots;
  }

  /** Gives clients time to find a cluster that restored its records this long ago. */
  public void awaitClients(long agoMillis) {
    long agoNanos = TimeUnit.MILLISECONDS.toNanos(agoMillis);
    clients.command((loop, now) -> loop.shard().blind().onClusterRestart(agoNanos, now));
  }

  // The mark is for nodes that start later. They take over clients that have not returned yet.
  private Future<Boolean> announceAndPut(List<ClientRecord> records) {
    if (records.isEmpty()) {
      return put(records, 0);
    }
    awaitClients(0);
    long millis = System.currentTimeMillis();
    return store
        .writeMark(RESTART_MARK, millis, bytes(Long.toString(millis)))
        .compose(marked -> put(records, 0));
  }

  private static List<ClientRecord> lacking(List<ClientRecord> records, List<ClientRecord> held) {
    Map<String, ClientRecord> known = new HashMap<>();
    held.forEach(record -> known.put(record.spec().id(), record));
    return records.stream()
        .filter(
            record -> {
              ClientRecord stored = known.get(record.spec().id());
              return stored == null || record.supersedes(stored);
            })
        .toList();
  }

  /** Writes in chunks to avoid overflowing the store's write queue. */
  private Future<Boolean> put(List<ClientRecord> records, int from) {
    int until = Math.min(records.size(), from + CHUNK);
    store.putRecords(records.subList(from, until));
    if (until == records.size()) {
      LOG.info("warm restart clients={}", records.size());
      return records.isEmpty() ? Future.succeededFuture(false) : written(0);
    }
    return vertx.timer(CHUNK_MILLIS, TimeUnit.MILLISECONDS).compose(waited -> put(records, until));
  }

  /** Waits for the write queue to drain, because other nodes cannot see queued records. */
  private Future<Boolean> written(long waitedMillis) {
    if (store.recordsWaiting() == 0 || waitedMillis >= WRITTEN_MILLIS_MAX) {
      return Future.succeededFuture(true);
    }
    return vertx
        .timer(BUSY_MILLIS, TimeUnit.MILLISECONDS)
        .compose(waited -> written(waitedMillis + BUSY_MILLIS));
  }

  private static boolean isRecent(ClientRecord record) {
    long seenMillis = record.lastSeenEpochMillis();
    return seenMillis == 0
        || System.currentTimeMillis() - seenMillis <= TimeUnit.DAYS.toMillis(AGE_DAYS_MAX);
  }

  /** Starts a checkpoint once per period, unless the last one is still going on. */
  public void start(long periodMillis) {
    if (database.isOnDisk()) {
      started = true;
      vertx.setPeriodic(periodMillis, id -> checkpoint());
    }
  }

  synchronized Future<?> checkpoint() {
    if (round.isComplete() && !isStopped) {
      round = saveNodesOnceJoined().transform(written -> checkpointer.round());
    }
    return round;
  }

  /** Until then, this node may know fewer nodes than it has saved. */
  private Future<Void> saveNodesOnceJoined() {
    return clients
        .all()
        .get(0)
        .ask((shard, now) -> shard.owner().isLoading())
        .compose(
            isLoading ->
                isLoading ? Future.succeededFuture() : eraNow().compose(current -> saveNodes()));
  }

  /** Saves all that is left, before this node drops its clients and stops. Never fails. */
  public synchronized Future<?> saveAll() {
    if (!started || isStopped) {
      return Future.succeededFuture();
    }
    isStopped = true;
    return Future.join(checkpointer.lastRound(), eraNow().compose(current -> saveNodes()))
        .timeout(LAST_ROUND_MILLIS_MAX, TimeUnit.MILLISECONDS)
        .otherwiseEmpty();
  }

  private Future<Void> saveNodes() {
    GossipLoop.Snapshot now = gossip.get();
    List<SavedNodeState.Row> nodes = now.members().stream().map(SavedNodeState.Row::of).toList();
    return new SavedNodeState(now.incarnation(), era, formatLevel, nodes).write(database);
  }

  // Read the era again. After simultaneous starts or a merge, another node's value may have won.
  private Future<String> eraNow() {
    return store
        .readMark(ERA_MARK)
        .timeout(ERA_MILLIS, TimeUnit.MILLISECONDS)
        .map(
            found -> {
              found.ifPresent(mark -> era = text(mark));
              return era;
            })
        .otherwise(away -> era);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.US_ASCII);
  }
}
