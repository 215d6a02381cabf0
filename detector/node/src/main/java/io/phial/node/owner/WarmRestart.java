package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.cluster.SharedValueDecoder;
import io.phial.node.config.NodeConfig;
import io.phial.node.gossip.GossipLoop;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the state that must survive a restart of the whole cluster: the known nodes, this node's
 * incarnation and its client records, including DEAD and LEFT ones. Does nothing without a data
 * directory.
 *
 * <p>The first node writes a random name, the era, into an empty store. If the era differs from the
 * snapshot's, the whole cluster restarted and this node restores the records that the store lacks.
 * If it matches, the other nodes have newer records and the saved clients are ignored. Records
 * older than {@value #AGE_DAYS_MAX} days are skipped.
 *
 * <p>The client file is rewritten every checkpoint period and at a graceful stop. Later changes are
 * lost if all nodes crash. Jobs have their own file, {@link JobSnapshots}, and no age limit.
 */
public final class WarmRestart {
  private static final Logger LOG = LoggerFactory.getLogger(WarmRestart.class);
  private static final int SLICES = 64;
  private static final int AGE_DAYS_MAX = 7;
  private static final int CHUNK = 4_096;
  private static final long CHUNK_MILLIS = 200;
  private static final long BUSY_MILLIS = 50;
  private static final long WRITTEN_MILLIS_MAX = 10_000;
  private static final long RETRY_MILLIS = 500;
  private static final long ERA_MILLIS = 1_000;
  private static final String ERA_MARK = "era";

  private final Vertx vertx;

  private final Shards clients;
  private final ClusterStore store;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final boolean enabled;
  private final long startNanosMax;
  private final SnapshotFile nodesFile;
  private final SnapshotFile clientsFile;
  private final JobSnapshots jobs;
  private final AtomicBoolean writing = new AtomicBoolean();
  private final Counter failed;
  private final Counter lost;
  private final Set<Path> reported = ConcurrentHashMap.newKeySet();
  private volatile SavedNodeState memory = SavedNodeState.NONE;
  private volatile String era = "";
  private volatile int formatLevel;
  private Round round = new Round();
  private int slice;
  private volatile boolean started;

  /**
   * One pass over all clients. Only a complete pass is saved, because the next restart would lose
   * any client missing from the file. Parts arrive from the shards' threads.
   */
  private static final class Round {
    private final List<byte[]> records = new ArrayList<>();
    private int left = SLICES;
    private @Nullable Throwable failure;

    /** Adds a part and returns whether it was the last. */
    synchronized boolean take(AsyncResult<List<byte[]>> part) {
      if (part.succeeded()) {
        records.addAll(part.result());
      } else {
        failure = part.cause();
      }
      left--;
      return left == 0;
    }

    synchronized Future<List<byte[]>> whole() {
      return failure == null ? Future.succeededFuture(records) : Future.failedFuture(failure);
    }
  }

  /** Creates the files' owner without reading them. */
  public WarmRestart(
      Vertx vertx,
      NodeConfig config,
      Shards clients,
      ClusterStore store,
      Supplier<GossipLoop.Snapshot> gossip,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.clients = clients;
    this.store = store;
    this.gossip = gossip;

    String dataDir = config.node().dataDir();
    this.startNanosMax = config.cluster().startTimeout().toNanos();
    this.enabled = !dataDir.isEmpty();
    Path directory = Path.of(enabled ? dataDir : ".");
    this.nodesFile = new SnapshotFile(directory.resolve("nodes.snapshot"), Placement.NODES_MAX + 1);
    // After a takeover, a node holds up to half as many clients again. See IdQuotas.
    int recordsMax = config.clients().max() + config.clients().max() / 2;
    this.clientsFile = new SnapshotFile(directory.resolve("clients.snapshot"), recordsMax);
    this.failed = Counter.builder("phial.snapshots.failed").register(meters);
    this.lost = Counter.builder("phial.snapshots.records.lost").register(meters);
    SnapshotFile jobsFile = new SnapshotFile(directory.resolve("jobs.snapshot"), recordsMax);
    this.jobs = new JobSnapshots(vertx, clients, jobsFile, this::onFailure);
  }

  /**
   * Saves a job or a statement ahead of the next snapshot.
   *
   * @return a future that completes once the disk has it, or at once without a data directory
   */
  public Future<Void> saveEarly(ClientRecord record) {
    if (started && record.spec().isJob()) {
      jobs.onChange();
    }
    return Future.succeededFuture();
  }

  /** Saves a higher format level at once, so that it survives a crash of all nodes. */
  public void onFormatLevel(int level) {
    if (started && level > formatLevel) {
      formatLevel = level;
      vertx.executeBlocking(this::saveNodes).onFailure(this::onFailure);
    }
  }

  /** Reads the saved nodes. Fails if the directory is unusable. */
  public Future<SavedNodeState> load() {
    if (!enabled) {
      return Future.succeededFuture(SavedNodeState.NONE);
    }
    return vertx.executeBlocking(
        () -> {
          Files.createDirectories(nodesFile.path().toAbsolutePath().getParent());
          memory = readNodes();
          formatLevel = memory.formatLevel();
          return memory;
        });
  }

  private SavedNodeState readNodes() {
    List<SavedNodeState> parts = read(nodesFile, WarmRestart::decodeNode);
    SavedNodeState own = parts.isEmpty() ? SavedNodeState.NONE : parts.get(0);
    return new SavedNodeState(
        own.incarnation(),
        own.era(),
        own.formatLevel(),
        parts.stream().flatMap(part -> part.nodes().stream()).toList());
  }

  /** Decodes one entry alone: the first has the incarnation and era, and any other has one node. */
  private static SavedNodeState decodeNode(int index, byte[] entry) throws IOException {
    return SavedNodeState.decode(
        index == 0 ? List.of(entry) : List.of(SavedNodeState.NONE.encode().get(0), entry));
  }

  /** The nodes of the snapshot that this node was started with. */
  public SavedNodeState memory() {
    return memory;
  }

  /**
   * Restores the records that the store has lost. Call after joining the store.
   *
   * @return true if records were restored, so that all nodes should reload their slots
   */
  public Future<Boolean> revive() {
    if (!enabled) {
      return Future.succeededFuture(false);
    }
    return reviveUntil(System.nanoTime() + startNanosMax)
        .otherwise(
            e -> {
              LOG.warn("cannot restore the client snapshot: {}", e.toString());
              return false;
            });
  }

  // A store that has just formed may time out or merge. Giving up would lose the saved clients,
  // because the next snapshot overwrites them.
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
    BitSet all = new BitSet(Slots.COUNT);
    all.set(0, Slots.COUNT);
    return vertx
        .executeBlocking(this::readClients)
        .compose(
            records ->
                records.isEmpty()
                    ? Future.succeededFuture(false)
                    : store
                        .readRecords(all)
                        .andThen(read -> mergeHistories(records))
                        .compose(held -> put(lacking(records, held), 0)));
  }

  // The ports open first, so some clients have reconnected and written new records by now.
  private void mergeHistories(List<ClientRecord> saved) {
    saved.stream()
        .filter(record -> !record.history().isEmpty())
        .collect(Collectors.groupingBy(record -> clients.ofId(record.spec().id())))
        .forEach(
            (shard, own) ->
                shard.command(
                    (asked, now) ->
                        own.forEach(record -> asked.histories().merge(record, asked.shard()))));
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

  private List<ClientRecord> readClients() {
    long oldest = System.currentTimeMillis() - TimeUnit.DAYS.toMillis(AGE_DAYS_MAX);
    SnapshotFile.Decoder<ClientRecord> unlessExpired =
        (index, entry) -> {
          ClientRecord record = SharedValueDecoder.decode(entry);
          return record.lastSeenEpochMillis() >= oldest || record.spec().isJob() ? record : null;
        };
    // Jobs get the room first, because they may not beat again for a long time.
    List<ClientRecord> savedJobs = read(jobs.file(), unlessExpired);
    int room = clientsFile.entriesMax() - savedJobs.size();
    List<ClientRecord> records =
        new ArrayList<>(read(new SnapshotFile(clientsFile.path(), room), unlessExpired));
    // Jobs come last, so that they replace older records with the same id.
    records.addAll(savedJobs);
    return records;
  }

  private <T> List<T> read(SnapshotFile file, SnapshotFile.Decoder<T> decoder) {
    if (!file.exists()) {
      return List.of();
    }
    SnapshotFile.Content<T> content = file.read(decoder);
    // A restore that waits for the store reads the same file again.
    if (!content.isWhole() && reported.add(file.path())) {
      report(file, content);
    }
    return content.entries();
  }

  private void report(SnapshotFile file, SnapshotFile.Content<?> content) {
    lost.increment((double) content.unreadable() + content.surplus());
    if (content.damage() != null) {
      LOG.warn(
          "the snapshot {} is damaged ({}): read {} records and lost at least {}",
          file.path(),
          content.damage(),
          content.entries().size(),
          content.unreadable());
    }
    if (content.surplus() > 0) {
      LOG.warn(
          "skipped {} records of the snapshot {}, because clients.max and the heap leave room for {}",
          content.surplus(),
          file.path(),
          file.entriesMax());
    }
    try {
      LOG.warn("kept a copy of the snapshot as {}", file.keep());
    } catch (IOException e) {
      failed.increment();
      LOG.warn("cannot keep a copy of the snapshot {}: {}", file.path(), e.toString());
    }
  }

  /** Starts saving once per checkpoint period. */
  public void start(long periodMillis) {
    if (enabled) {
      started = true;
      vertx.setPeriodic(Math.max(10, periodMillis / SLICES), id -> step());
    }
  }

  /** Gathers the next part, and writes the file after the last one. */
  void step() {
    int number = slice;
    slice = (slice + 1) % SLICES;
    if (number == 0) {
      round = new Round();
    }
    Round current = round;
    gather(number)
        .onComplete(
            part -> {
              if (current.take(part) && !writing.get()) {
                current.whole().compose(this::save).onFailure(this::onFailure);
              }
            });
  }

  private Future<List<byte[]>> gather(int number) {
    List<Future<List<byte[]>>> parts =
        clients.all().stream()
            .map(shard -> shard.ask((asked, now) -> encoded(asked, number, now)))
            .toList();
    return Future.all(parts)
        .map(
            done -> {
              List<byte[]> all = new ArrayList<>();
              parts.forEach(part -> all.addAll(part.result()));
              return all;
            });
  }

  /** The records of a slice of the rows, or of all when the number is negative. */
  private List<byte[]> encoded(ShardLoop shard, int number, long nowNanos) {
    List<byte[]> records = new ArrayList<>();
    shard
        .shard()
        .forEachRow(
            row -> {
              if (number < 0 || row % SLICES == number) {
                ClientRecord record = shard.record(row, nowNanos);
                if (!record.spec().anonymous() && !record.spec().isJob()) {
                  records.add(ClientRecordCodec.encode(record));
                }
              }
            });
    return records;
  }

  /** Saves a final snapshot before this node drops its clients and stops. */
  public Future<@Nullable Void> saveAll() {
    if (!enabled) {
      return Future.succeededFuture();
    }
    Future<Void> jobsSaved = started ? jobs.stop() : Future.succeededFuture();
    return jobsSaved
        .compose(saved -> gather(-1))
        .compose(this::save)
        .onFailure(this::onFailure)
        .otherwiseEmpty();
  }

  private Future<Void> save(List<byte[]> records) {
    if (!writing.compareAndSet(false, true)) {
      return vertx.timer(BUSY_MILLIS, TimeUnit.MILLISECONDS).compose(waited -> save(records));
    }
    return eraNow()
        .compose(
            current ->
                vertx.<Void>executeBlocking(
                    () -> {
                      saveNodes();
                      clientsFile.write(System.currentTimeMillis(), records);
                      return null;
                    }))
        .onComplete(done -> writing.set(false));
  }

  private synchronized SavedNodeState saveNodes() throws IOException {
    GossipLoop.Snapshot now = gossip.get();
    List<SavedNodeState.Row> nodes = now.members().stream().map(SavedNodeState.Row::of).toList();
    SavedNodeState own = new SavedNodeState(now.incarnation(), era, formatLevel, nodes);
    nodesFile.write(System.currentTimeMillis(), own.encode());
    return own;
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

  private void onFailure(Throwable cause) {
    failed.increment();
    LOG.warn("cannot write the snapshot: {}", cause.toString());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.US_ASCII);
  }
}
