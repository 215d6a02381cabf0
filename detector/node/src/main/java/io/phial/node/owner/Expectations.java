package io.phial.node.owner;

import io.phial.core.wire.ClientIds;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.sockets.FairShares;
import io.phial.node.store.ClusterBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The expectations from the settings and the API. Tells the shards which clients must exist.
 * Thread-safe; no method blocks.
 *
 * <p>Those from the API are one value in the store, and every node has a copy in memory and in its
 * data directory. A node merges its copy with the store's and writes back what the store lacks. For
 * each id the later change wins, so the same step repairs a restart and a partition.
 */
public final class Expectations {

  private static final String NAME = "expectations";
  private static final long TICK_MILLIS = 1_000;

  /** Changes are announced on the bus. Reading every so many ticks covers a lost message. */
  private static final int TICKS_PER_SYNC = 10;

  private static final int WAITING_MAX = 64;
  private static final int WAITING_PER_RIGHT_MAX = 8;
  private static final int ATTEMPTS_MAX = 8;

  /** The limit for a caller whose right does not cover all ids. */
  private static final int PER_TENANT_MAX = 100;

  /** A change that breaks a rule. The message is for the caller. */
  public static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * The last change of an id. A removal stays, so that an old copy cannot undo it.
   *
   * @param by stands for the right with which the change was made
   * @param json as it was written, with any fields that only a later version knows
   */
  private record Change(
      Expectation expectation, long atMillis, boolean isRemoval, int by, String json) {
    static final Comparator<Change> ORDER =
        Comparator.comparingLong(Change::atMillis).thenComparing(Change::json);

    static Change parse(String json) {
      try {
        JsonObject fields = new JsonObject(json);
        var expectation = new Expectation(fields.getString("id"), fields.getInteger("min"));
        return new Change(
            expectation,
            fields.getLong("at"),
            fields.getBoolean("removed"),
            fields.getInteger("by", 0),
            json);
      } catch (RuntimeException e) {
        throw new IllegalArgumentException("malformed expectation", e);
      }
    }

    void addTo(Map<String, Change> table) {
      table.merge(expectation.id(), this, (a, b) -> ORDER.compare(a, b) >= 0 ? a : b);
    }
  }

  private final Vertx vertx;
  private final NodeConfig.Expect settings;
  private final Shards shards;
  private final ClusterBackend cluster;
  private final WarmRestart warm;
  private final @Nullable SnapshotFile file;
  private final Set<String> idsOfSettings;
  private final List<List<String>> waiting = new CopyOnWriteArrayList<>();
  private volatile Map<String, Change> changes = Map.of();
  private volatile Map<String, Change> onDisk = Map.of();
  private volatile SortedMap<String, Expectation> all = Collections.emptySortedMap();
  private volatile boolean isCurrent;
  private volatile boolean wasRead;
  private Future<?> last = Future.succeededFuture();
  private long ticks;

  /** Creates the table with the expectations of the settings. */
  public Expectations(
      Vertx vertx, NodeConfig config, Shards shards, ClusterBackend cluster, WarmRestart warm) {
    this.vertx = vertx;
    this.settings = config.expect();
    this.shards = shards;
    this.cluster = cluster;
    this.warm = warm;
    String directory = config.node().dataDir();
    this.file =
        directory.isEmpty()
            ? null
            : new SnapshotFile(Path.of(directory, NAME + ".snapshot"), Integer.MAX_VALUE);
    this.idsOfSettings = settings.ids().stream().map(Expectation::id).collect(Collectors.toSet());
  }

  /** Reads the data directory and starts to follow the store. Call it before the store starts. */
  public Future<Void> start() {
    cluster.bus().listen(NAME, hint -> sync(List.of()));
    return vertx.executeBlocking(
        () -> {
          Map<String, Change> saved = new HashMap<>();
          if (file != null) {
            warm.read(file, (index, entry) -> Change.parse(Buffer.buffer(entry).toString()))
                .forEach(change -> change.addTo(saved));
          }
          onDisk = saved;
          adopt(saved);
          vertx.setPeriodic(TICK_MILLIS, timer -> tick());
          return null;
        });
  }

  /** Returns all expectations by id. The same instance is returned until they change. */
  public SortedMap<String, Expectation> all() {
    return all;
  }

  /** Returns whether this node has never read the store, or has expectations and cannot read it. */
  public boolean mayBeOutdated() {
    return !isCurrent && (!wasRead || !all.isEmpty());
  }

  /** Returns whether the settings declare this id. */
  public boolean isFromSettings(String id) {
    return idsOfSettings.contains(id);
  }

  /** Returns a hash of the settings' expectations, which is the same on nodes that agree. */
  public int settingsHash() {
    return settings.ids().stream().map(Expectation::text).sorted().toList().hashCode();
  }

  /** Returns whether a single client with this id must exist. */
  public boolean isExpectedClient(String id) {
    Expectation expectation = all.get(id);
    return expectation != null && !expectation.isGroup();
  }

  /** Returns what is wrong, one sentence each. */
  public List<String> problems() {
    return file == null && all.size() > idsOfSettings.size()
        ? List.of(
            "this node has no node.data-dir, so a restart of all nodes may lose the expectations")
        : List.of();
  }

  /**
   * Stores an expectation, or fails with {@link RefusedException}.
   *
   * @param granted the prefixes of the caller's right. Without {@code *}, it may fill only one
   *     share, for its tenant and the prefix together.
   */
  public Future<Void> put(Expectation wanted, List<String> granted) {
    return update(
        granted,
        table -> {
          Change before = table.get(wanted.id());
          if (before == null || before.isRemoval()) {
            checkRoom(table, wanted.scope(), granted);
          }
          record(table, wanted, false, granted);
        });
  }

  private static void checkRoom(Map<String, Change> table, String scope, List<String> granted) {
    // A prefix such as team- covers any number of tenants.
    List<String> used =
        granted.stream().filter(prefix -> ClientIds.hasPrefix(scope, prefix)).toList();
    Predicate<String> sharesLimit =
        other ->
            ClientIds.tenant(other).equals(ClientIds.tenant(scope))
                || used.stream().anyMatch(prefix -> ClientIds.hasPrefix(other, prefix));
    List<String> others =
        table.values().stream()
            .filter(change -> !change.isRemoval())
            .map(change -> change.expectation().scope())
            .toList();
    if (others.size() >= Expectation.COUNT_MAX) {
      throw new RefusedException(
          "the cluster stores at most " + Expectation.COUNT_MAX + " expectations");
    } else if (!granted.contains("*")
        && others.stream().filter(sharesLimit).count() >= PER_TENANT_MAX) {
      throw new RefusedException("a tenant may have at most " + PER_TENANT_MAX + " expectations");
    }
  }

  /** Removes an expectation, or fails with {@link RefusedException}. */
  public Future<Void> remove(Expectation unwanted, List<String> granted) {
    return update(granted, table -> record(table, unwanted, true, granted));
  }

  private void record(
      Map<String, Change> table, Expectation expectation, boolean isRemoval, List<String> granted) {
    String id = expectation.id();
    if (isFromSettings(id)) {
      throw new RefusedException(id + " is declared in the setting expect.ids; change it there");
    }
    Change before = table.get(id);
    // The previous change may come from a node whose clock is ahead.
    long at = Math.max(System.currentTimeMillis(), before == null ? 0 : before.atMillis() + 1);
    var json = JsonObject.of("id", id, "min", expectation.min(), "at", at, "removed", isRemoval);
    table.put(id, Change.parse(json.put("by", granted.hashCode()).encode()));
  }

  /** Merges this node's copy with the store's, for a caller's right or for none. */
  public Future<Void> sync(List<String> granted) {
    return update(granted, table -> {});
  }

  /** Runs one exchange with the store at a time. One tenant cannot fill the queue. */
  private synchronized Future<Void> update(
      List<String> granted, Consumer<Map<String, Change>> edit) {
    if (waiting.size() >= WAITING_MAX
        || (!granted.contains("*")
            && Collections.frequency(waiting, granted) >= WAITING_PER_RIGHT_MAX)) {
      return Future.failedFuture("too many changes of expectations are waiting");
    }
    waiting.add(granted);
    Future<Void> done =
        last.transform(before -> exchange(edit, ATTEMPTS_MAX))
            .andThen(
                result -> {
                  isCurrent = result.succeeded() || result.cause() instanceof RefusedException;
                  wasRead = wasRead || isCurrent;
                  waiting.remove(granted);
                });
    last = done;
    return done;
  }

  private Future<Void> exchange(Consumer<Map<String, Change>> edit, int attempts) {
    if (attempts == 0) {
      return Future.failedFuture("other nodes keep changing the expectations");
    }
    return cluster
        .store()
        .readMark(NAME)
        .map(mark -> mark.map(Buffer::buffer).map(Buffer::toJsonObject).orElseGet(JsonObject::new))
        .compose(stored -> merge(stored, edit))
        .compose(isStored -> isStored ? save() : exchange(edit, attempts - 1));
  }

  /**
   * Adopts the merged and edited table once the store has it. False if another node wrote first.
   */
  private Future<Boolean> merge(JsonObject stored, Consumer<Map<String, Change>> edit) {
    Map<String, Change> inStore = new HashMap<>();
    stored
        .getJsonArray("changes", new JsonArray())
        .forEach(json -> Change.parse((String) json).addTo(inStore));
    Map<String, Change> next = new HashMap<>(inStore);
    changes.values().forEach(change -> change.addTo(next));
    edit.accept(next);
    // Whoever has removed the most loses its oldest removals first.
    FairShares<String> removals = new FairShares<>();
    next.values().stream()
        .filter(Change::isRemoval)
        .sorted(Change.ORDER)
        .forEach(change -> removals.add(change.expectation().id(), Integer.toString(change.by())));
    while (removals.size() > Expectation.COUNT_MAX) {
      String oldest = Objects.requireNonNull(removals.oldestOfLargest(0));
      removals.remove(oldest);
      next.remove(oldest);
    }
    if (next.equals(inStore)) {
      adopt(next);
      return Future.succeededFuture(true);
    }
    long version = stored.getLong("version", 0L) + 1;
    List<String> entries = next.values().stream().map(Change::json).toList();
    byte[] value = JsonObject.of("version", version, "changes", entries).toBuffer().getBytes();
    return cluster
        .store()
        .swapMark(NAME, version, value)
        .map(
            isStored -> {
              if (isStored) {
                adopt(next);
                cluster.bus().publish(NAME, Buffer.buffer());
              }
              return isStored;
            });
  }

  private void adopt(Map<String, Change> next) {
    changes = next;
    SortedMap<String, Expectation> merged = new TreeMap<>();
    next.values().stream()
        .filter(change -> !change.isRemoval())
        .forEach(change -> merged.put(change.expectation().id(), change.expectation()));
    settings.ids().forEach(declared -> merged.put(declared.id(), declared));
    if (!merged.equals(all)) {
      all = Collections.unmodifiableSortedMap(merged);
      tellShards();
    }
  }

  /** A failed write shows as a problem, and the next exchange repeats it. */
  private Future<Void> save() {
    Map<String, Change> now = changes;
    SnapshotFile target = file;
    if (target == null || now.equals(onDisk)) {
      return Future.succeededFuture();
    }
    return vertx
        .<Void>executeBlocking(
            () -> {
              var entries =
                  now.values().stream().map(change -> Buffer.buffer(change.json()).getBytes());
              target.write(System.currentTimeMillis(), entries.toList());
              onDisk = now;
              return null;
            },
            false)
        .andThen(result -> warm.onWrite(NAME, result))
        .otherwiseEmpty();
  }

  private void tick() {
    if ((++ticks % TICKS_PER_SYNC == 0 || !isCurrent) && waiting.isEmpty()) {
      sync(List.of());
    }
    if (!changes.isEmpty() || !all.isEmpty()) {
      tellShards();
    }
  }

  // A full queue drops the task, and the next tick repeats it.
  private void tellShards() {
    Map<ShardLoop, Set<String>> ids =
        all.values().stream()
            .filter(expectation -> !expectation.isGroup())
            .map(Expectation::id)
            .collect(Collectors.groupingBy(shards::ofId, Collectors.toSet()));
    long waitNanos = settings.within().toNanos();
    for (ShardLoop shard : shards.all()) {
      shard.offer(
          (own, now) ->
              own.owner().expect(ids.getOrDefault(own, Set.of()), Map.of(), waitNanos, now));
    }
  }
}
