package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.PrivateFiles;
import io.phial.node.config.Settings;
import io.phial.node.config.StartException;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.store.ClusterStore;
import io.phial.node.store.SharedValueDecoder;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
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
 * <p>The client file is rewritten every checkpoint period and at a graceful stop. Statements and
 * changes of jobs go to a {@link RecordJournal} at once. Other changes are lost if all nodes crash
 * before the next snapshot. Jobs have no age limit.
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
  private static final long LOSS_SHOWN_HOURS = 24;
  private static final String ERA_MARK = "era";
  private static final String RESTART_MARK = "restart";

  private final Vertx vertx;
  private final Shards clients;
  private final ClusterStore store;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final boolean enabled;
  private final long startNanosMax;
  private final SnapshotFile nodesFile;
  private final SnapshotFile clientsFile;
  private final SnapshotFile journalFile;
  private final RecordJournal journal;
  private final Counter failed;
  private final Counter lost;
  private final Set<String> reported = ConcurrentHashMap.newKeySet();
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();
  private final AtomicBoolean hasLoadedShards = new AtomicBoolean();
  private final Object nodesFileLock = new Object();
  private volatile SavedNodeState memory = SavedNodeState.NONE;
  private volatile String era = "";
  private volatile int formatLevel;
  private volatile boolean started;
  private List<Future<List<byte[]>>> round = new ArrayList<>();
  private Future<Void> saving = Future.succeededFuture();
  private int slice;
  private boolean isStopped;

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
    String dataDir = config.get(Settings.NODE_DATA_DIR);
    this.startNanosMax = config.cluster().startTimeout().toNanos();
    this.enabled = !dataDir.isEmpty();
    Path directory = Path.of(enabled ? dataDir : ".");
    this.nodesFile = new SnapshotFile(directory.resolve("nodes.snapshot"), Placement.NODES_MAX + 1);
    int recordsMax = NodeConfig.withReserve(config.clients().max());
    this.clientsFile = new SnapshotFile(directory.resolve("clients.snapshot"), recordsMax);
    this.failed = Counter.builder("phial.snapshots.failed").register(meters);
    this.lost = Counter.builder("phial.snapshots.records.lost").register(meters);
    this.journalFile = new SnapshotFile(directory.resolve("clients.journal"), recordsMax);
    this.journal = new RecordJournal(vertx, journalFile, result -> onWrite("journal", result));
  }

  /**
   * Saves a job or a statement ahead of the next snapshot. Call after {@link #load}.
   *
   * @return a future that completes once the disk has it, or at once without a data directory
   */
  public Future<Void> saveEarly(ClientRecord record) {
    return enabled ? journal.append(record) : Future.succeededFuture();
  }

  /** Saves any other change if a restart would otherwise go back to an early save. */
  public void onChange(ClientRecord record) {
    journal.appendIfPresent(record);
  }

  /** Returns what cannot be saved now or was lost at a recent start, one sentence each. */
  public List<String> problems() {
    // Other clients are back within seconds of a restart. A job that has died never is.
    if (!enabled && clients.all().stream().anyMatch(shard -> shard.gauges().hasJobsSeen)) {
      return List.of(
          "this node watches jobs but has no node.data-dir, so a restart of all nodes forgets them");
    }
    return List.copyOf(problems.values());
  }

  /** Saves a higher format level at once, so that it survives a crash of all nodes. */
  public void onFormatLevel(int level) {
    if (started && level > formatLevel) {
      formatLevel = level;
      saveNodes().onFailure(cause -> onWrite("snapshot", Future.failedFuture(cause)));
    }
  }

  /** Reads the saved nodes and the journal. Fails if the directory is unusable. */
  public Future<SavedNodeState> load() {
    if (!enabled) {
      return Future.succeededFuture(SavedNodeState.NONE);
    }
    return vertx.executeBlocking(
        () -> {
          try {
            Path directory = nodesFile.path().toAbsolutePath().getParent();
            SnapshotFile.requireOwnVersion(directory);
            PrivateFiles.prepareDataDirectory(directory);
          } catch (IOException e) {
            throw new StartException(
                "node.data-dir must be a directory that this user can create: " + e, e);
          }
          memory = readNodes();
          formatLevel = memory.formatLevel();
          read(
              journalFile,
              (index, entry) -> {
                journal.restore(SharedValueDecoder.decode(entry).spec().id(), entry);
                return null;
              });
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
    store
        .readMark(RESTART_MARK)
        .map(mark -> mark.map(WarmRestart::text).map(Long::parseLong))
        .onSuccess(millis -> millis.ifPresent(at -> awaitClients(System.currentTimeMillis() - at)))
        .onFailure(e -> LOG.warn("cannot read when the cluster restarted: {}", e.toString()));
    if (!enabled) {
      return Future.succeededFuture(false);
    }
    return reviveUntil(System.nanoTime() + startNanosMax)
        .otherwise(
            e -> {
              LOG.warn("cannot restore the client snapshot: {}", e.toString());
              onLoss("the store did not take its saved clients");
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
                        .compose(held -> announceAndPut(lacking(records, held))));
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

  private List<ClientRecord> readClients() throws IOException {
    long oldest = System.currentTimeMillis() - TimeUnit.DAYS.toMillis(AGE_DAYS_MAX);
    Set<String> seen = new HashSet<>();
    // The first record of a client is its newest.
    SnapshotFile.Decoder<ClientRecord> ifCurrent =
        (index, entry) -> {
          ClientRecord record = SharedValueDecoder.decode(entry);
          long seenMillis = record.lastSeenEpochMillis();
          boolean isRecent = seenMillis >= oldest || seenMillis == 0 || record.spec().isJob();
          return seen.add(record.spec().id()) && isRecent ? record : null;
        };
    List<ClientRecord> records = new ArrayList<>();
    for (RecordJournal.Entry entry : journal.entries().values()) {
      Optional.ofNullable(ifCurrent.decode(0, entry.bytes)).ifPresent(records::add);
    }
    records.addAll(read(clientsFile, ifCurrent));
    // Jobs get the room first, because they may not beat again for a long time.
    records.sort(Comparator.comparing(record -> !record.spec().isJob()));
    int surplus = Math.max(0, records.size() - clientsFile.entriesMax());
    if (surplus > 0) {
      report(clientsFile, new SnapshotFile.Content<>(records, 0, surplus, null));
    }
    return records.subList(0, records.size() - surplus);
  }

  /** Reads what is intact, and shows any damage as a problem. Blocks. */
  public <T> List<T> read(SnapshotFile file, SnapshotFile.Decoder<T> decoder) {
    if (!file.exists()) {
      return List.of();
    }
    SnapshotFile.Content<T> content = file.read(decoder);
    if (!content.isWhole()) {
      report(file, content);
    }
    return content.entries();
  }

  private void report(SnapshotFile file, SnapshotFile.Content<?> content) {
    String name = String.valueOf(file.path().getFileName());
    int count = content.unreadable() + content.surplus();
    String cause =
        content.damage() != null
            ? name + " is damaged"
            : "clients.max and the heap leave room for " + file.entriesMax() + " records";
    String loss = count == 0 ? cause : cause + " (records lost: at least " + count + ")";
    // A restore that waits for the store reads the same file again.
    if (!reported.add(loss)) {
      return;
    }
    lost.increment(count);
    onLoss(loss);
    LOG.warn(
        "cannot restore all of {}: {}; first defect: {}",
        file.path(),
        loss,
        Objects.requireNonNullElse(content.damage(), "none"));
    try {
      LOG.warn("kept a copy of the file as {}", file.keep());
    } catch (IOException e) {
      failed.increment();
      LOG.warn("cannot keep a copy of {}: {}", file.path(), e.toString());
    }
  }

  private void onLoss(String cause) {
    problems.put(cause, "this node could not restore all its saved state at its start: " + cause);
    vertx.setTimer(TimeUnit.HOURS.toMillis(LOSS_SHOWN_HOURS), timer -> problems.remove(cause));
  }

  /** Starts saving once per checkpoint period. */
  public void start(long periodMillis) {
    if (enabled) {
      started = true;
      vertx.setPeriodic(Math.max(10, periodMillis / SLICES), id -> step());
    }
  }

  /** Gathers the next slice of the rows, and writes the files after the last one. */
  synchronized void step() {
    if (isStopped) {
      return;
    } else if (!hasLoadedShards.get()) {
      checkShards();
      return;
    }
    int number = slice;
    slice = (slice + 1) % SLICES;
    round.addAll(gather(row -> row % SLICES == number));
    if (slice == 0) {
      saving = saving.isComplete() ? save(round) : saving;
      round = new ArrayList<>();
    }
  }

  /** Saves a final snapshot before this node drops its clients and stops. Never fails. */
  public synchronized Future<@Nullable Void> saveAll() {
    if (enabled && !isStopped) {
      isStopped = true;
      saving = saving.transform(earlier -> checkShards()).transform(checked -> saveLast());
    }
    return saving.otherwiseEmpty();
  }

  private Future<Void> saveLast() {
    if (hasLoadedShards.get()) {
      return save(gather(row -> true));
    }
    return started ? saveNodes() : Future.succeededFuture();
  }

  // Until the shards have their clients, a snapshot would replace the saved ones with nothing.
  private Future<?> checkShards() {
    return Future.all(askShards((shard, now) -> shard.owner().isLoading()))
        .onSuccess(loading -> hasLoadedShards.compareAndSet(false, !loading.list().contains(true)));
  }

  private <T> List<Future<T>> askShards(BiFunction<ShardLoop, Long, T> question) {
    return clients.all().stream().map(shard -> shard.ask(question)).toList();
  }

  private List<Future<List<byte[]>>> gather(IntPredicate rows) {
    return askShards(
        (shard, now) -> {
          List<byte[]> records = new ArrayList<>();
          shard
              .shard()
              .forEachRow(
                  row -> {
                    if (rows.test(row) && !shard.shard().jobs().contains(row)) {
                      add(records, shard.record(row, now));
                    }
                  });
          return records;
        });
  }

  private List<byte[]> jobs(ShardLoop shard, long nowNanos) {
    List<byte[]> records = new ArrayList<>();
    shard.shard().jobs().forEachRow(row -> add(records, shard.record(row, nowNanos)));
    return records;
  }

  private void add(List<byte[]> records, ClientRecord record) {
    if (!record.spec().anonymous()) {
      byte[] bytes = ClientRecordCodec.encode(record);
      records.add(bytes);
      journal.refresh(record.spec().id(), bytes);
    }
  }

  /*
   * A slice may be a period old, so the file has the jobs, then the journal's records, then the
   * slices. The journal is copied before the next round begins, whose slices are thus newer than
   * all that it forgets. If a part is missing, nothing is written.
   */
  private Future<Void> save(List<Future<List<byte[]>>> slices) {
    Map<String, RecordJournal.Entry> early = journal.entries();
    List<Future<List<byte[]>>> jobs = askShards(this::jobs);
    Callable<Void> write =
        () -> {
          List<byte[]> records = new ArrayList<>();
          jobs.forEach(part -> records.addAll(part.result()));
          early.values().forEach(entry -> records.add(entry.bytes));
          slices.forEach(part -> records.addAll(part.result()));
          clientsFile.write(System.currentTimeMillis(), records);
          return null;
        };
    return Future.all(Future.all(jobs), Future.all(slices))
        .compose(gathered -> eraNow())
        .compose(current -> saveNodes())
        .compose(saved -> vertx.executeBlocking(write))
        .andThen(result -> onWrite("snapshot", result))
        .compose(saved -> journal.forget(early).timeout(WRITTEN_MILLIS_MAX, TimeUnit.MILLISECONDS));
  }

  private Future<Void> saveNodes() {
    return vertx.executeBlocking(
        () -> {
          synchronized (nodesFileLock) {
            GossipLoop.Snapshot now = gossip.get();
            List<SavedNodeState.Row> nodes =
                now.members().stream().map(SavedNodeState.Row::of).toList();
            SavedNodeState own = new SavedNodeState(now.incarnation(), era, formatLevel, nodes);
            nodesFile.write(System.currentTimeMillis(), own.encode());
            return null;
          }
        });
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

  public void onWrite(String what, AsyncResult<?> result) {
    if (result.succeeded()) {
      problems.remove(what);
      return;
    }
    failed.increment();
    String problem = "this node cannot write its " + what + " to node.data-dir";
    if (problems.put(what, problem + ", so a restart may lose recent changes") == null) {
      LOG.warn("{}: {}", problem, result.cause().toString());
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.US_ASCII);
  }
}
