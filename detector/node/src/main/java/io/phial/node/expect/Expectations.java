package io.phial.node.expect;

import io.phial.core.health.Expected;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Schedule;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.disk.Database;
import io.phial.node.expect.ReplicatedTable.RefusedException;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.store.ClusterBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The expectations from the settings and the API. Tells the shards which clients must exist. Those
 * from the API live in a {@link ReplicatedTable}. Thread-safe; no method blocks.
 */
public final class Expectations {

  private static final long TICK_MILLIS = 1_000;

  private static final class Stored implements ReplicatedTable.Format<Expectation> {
    @Override
    public JsonObject write(Expectation row) {
      JsonObject fields = JsonObject.of("id", row.id(), "min", row.min());
      row.scheduleOptions().forEach(fields::put);
      return row.schedule() == null ? fields : fields.put("hash", row.secretHash());
    }

    @Override
    public Expectation read(JsonObject fields) {
      Map<String, String> options = new HashMap<>();
      fields.forEach(field -> options.put(field.getKey(), String.valueOf(field.getValue())));
      return Expectation.of(fields.getString("id"), options)
          .withSecretHash(fields.getString("hash", ""));
    }

    @Override
    public String scope(Expectation row) {
      return row.scope();
    }

    @Override
    public int rowsMax() {
      return Expectation.COUNT_MAX;
    }
  }

  private final Vertx vertx;
  private final NodeConfig config;
  private final Shards shards;
  private final ReplicatedTable<Expectation> table;
  private final boolean hasDataDir;
  private final Set<String> idsOfSettings;
  private volatile SortedMap<String, Expectation> all = Collections.emptySortedMap();
  private volatile Expected expected = Expected.NOTHING;
  private volatile Map<String, ClientSpec> jobsBySecretHash = Map.of();

  /** Creates the table with the expectations of the settings. */
  public Expectations(
      Vertx vertx, NodeConfig config, Shards shards, ClusterBackend cluster, Database database) {
    this.vertx = vertx;
    this.config = config;
    this.shards = shards;
    this.hasDataDir = database.isOnDisk();
    this.idsOfSettings =
        config.get(Settings.EXPECT_IDS).stream().map(Expectation::id).collect(Collectors.toSet());
    this.table =
        new ReplicatedTable<>("expectations", new Stored(), vertx, cluster, database, this::adopt);
  }

  /** Reads the data directory and starts to follow the store. Call it before the store starts. */
  public Future<Void> start() {
    return table.start().onSuccess(started -> vertx.setPeriodic(TICK_MILLIS, timer -> tick()));
  }

  /** Returns all expectations by id. The same instance is returned until they change. */
  public SortedMap<String, Expectation> all() {
    return all;
  }

  /** Returns the job for which a ping secret speaks, or null. */
  public @Nullable ClientSpec jobOf(String secret) {
    // The time that this takes tells a guesser only about hashes.
    return jobsBySecretHash.get(Expectation.hashOf(secret));
  }

  /** Returns whether this node has never read the store, or has expectations and cannot read it. */
  public boolean mayBeOutdated() {
    return !table.isCurrent() && (!table.wasRead() || !all.isEmpty());
  }

  /** Returns whether the settings declare this id. */
  public boolean isFromSettings(String id) {
    return idsOfSettings.contains(id);
  }

  /** Returns a hash of the settings' expectations, which is the same on nodes that agree. */
  public int settingsHash() {
    return config.get(Settings.EXPECT_IDS).stream()
        .map(
            one ->
                one.text()
                    + (one.schedule() == null ? "" : one.scheduleOptions() + one.secretHash()))
        .sorted()
        .toList()
        .hashCode();
  }

  /** Returns whether a single client with this id must exist. */
  public boolean isExpectedClient(String id) {
    Expectation expectation = all.get(id);
    return expectation != null && !expectation.isGroup();
  }

  /** Returns the ids of all expected clients and groups. */
  public Expected expected() {
    return expected;
  }

  /** Returns what is wrong, one sentence each. */
  public List<String> problems() {
    return !hasDataDir && all.size() > idsOfSettings.size()
        ? List.of(
            "this node has no node.data-dir, so a restart of all nodes may lose the expectations")
        : List.of();
  }

  /**
   * Stores an expectation for a caller's right, or fails with {@link RefusedException}. A job keeps
   * its schedule unless it gets another one.
   *
   * @param wanted with the secret for a job that has none yet
   * @param isNewSecret whether that secret replaces the job's present one
   * @return what was stored
   */
  public Future<Expectation> put(Expectation wanted, boolean isNewSecret, List<String> granted) {
    if (isFromSettings(wanted.id())) {
      return refuse(wanted);
    }
    Expectation[] stored = {wanted};
    return table
        .put(wanted.id(), granted, before -> stored[0] = merge(before, wanted, isNewSecret))
        .map(done -> stored[0]);
  }

  private static Expectation merge(
      @Nullable Expectation before, Expectation wanted, boolean isNewSecret) {
    if (before == null || before.schedule() == null) {
      if (isNewSecret && wanted.schedule() == null) {
        throw new RefusedException(wanted.id() + " needs a schedule to get a ping URL");
      }
      return wanted.schedule() == null ? wanted.withSecretHash("") : wanted;
    } else if (wanted.isGroup()) {
      throw new RefusedException(wanted.id() + " is a job with a ping URL; forget it first");
    }
    return (wanted.schedule() == null ? before : wanted)
        .withSecretHash((isNewSecret ? wanted : before).secretHash());
  }

  /** Removes an expectation, or fails with {@link RefusedException}. */
  public Future<Void> remove(Expectation unwanted, List<String> granted) {
    return isFromSettings(unwanted.id()) ? refuse(unwanted) : table.remove(unwanted, granted);
  }

  private static <T> Future<T> refuse(Expectation declared) {
    return Future.failedFuture(
        new RefusedException(
            declared.id() + " is declared in the setting expect.ids; change it there"));
  }

  /** Merges this node's copy with the store's, for a caller's right or for none. */
  public Future<Void> sync(List<String> granted) {
    return table.sync(granted);
  }

  private void adopt(List<Expectation> stored) {
    SortedMap<String, Expectation> merged = new TreeMap<>();
    stored.forEach(expectation -> merged.put(expectation.id(), expectation));
    config.get(Settings.EXPECT_IDS).forEach(declared -> merged.put(declared.id(), declared));
    if (!merged.equals(all)) {
      Map<String, ClientSpec> jobs = new HashMap<>();
      for (Expectation one : merged.values()) {
        if (one.schedule() != null) {
          jobs.put(one.secretHash(), ClientSpec.of(one.id()).withSchedule(one.schedule()));
        }
      }
      jobsBySecretHash = jobs;
      Map<Boolean, Set<String>> ids =
          merged.values().stream()
              .collect(
                  Collectors.partitioningBy(
                      Expectation::isGroup,
                      Collectors.mapping(Expectation::id, Collectors.toSet())));
      expected =
          new Expected(ids.get(false), ids.get(true), config.get(Settings.EXPECT_WITHIN).toNanos());
      all = Collections.unmodifiableSortedMap(merged);
      tellShards();
    }
  }

  private void tick() {
    if (table.hasChanges() || !all.isEmpty()) {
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
    Map<ShardLoop, Map<String, Schedule>> schedules =
        all.values().stream()
            .filter(expectation -> expectation.schedule() != null)
            .collect(
                Collectors.groupingBy(
                    job -> shards.ofId(job.id()),
                    Collectors.toMap(Expectation::id, Expectation::schedule)));
    long waitNanos = config.get(Settings.EXPECT_WITHIN).toNanos();
    for (ShardLoop shard : shards.all()) {
      shard.offer((own, now) -> own.health().expect(expected));
      shard.offer(
          (own, now) ->
              own.owner()
                  .expect(
                      ids.getOrDefault(own, Set.of()),
                      schedules.getOrDefault(own, Map.of()),
                      waitNanos,
                      now));
    }
  }
}
