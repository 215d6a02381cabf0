package io.phial.node.expect;

import static java.util.stream.Collectors.toMap;

import io.phial.core.FairShares;
import io.phial.core.wire.ClientIds;
import io.phial.node.disk.Database;
import io.phial.node.disk.SavedFacts;
import io.phial.node.store.ClusterBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A small table that operators change through the API of any node. Thread-safe; no method blocks.
 *
 * <p>The table is one value in the store, and every node has a copy in memory and in its data
 * directory. A node merges its copy with the store's and writes back what the store lacks. For each
 * id the later change wins, so the same step repairs a restart and a partition.
 *
 * <p>A change names the prefixes of the caller's right as {@code granted}. Without {@code *}, a
 * right may fill only one share of the table, for its tenant and the prefix together.
 *
 * @param <T> a row
 */
public final class ReplicatedTable<T> {

  private static final long TICK_MILLIS = 1_000;

  private static final long DISK_MILLIS_MAX = 5_000;

  private static final int WAITING_MAX = 64;
  private static final int WAITING_PER_RIGHT_MAX = 8;
  private static final int ATTEMPTS_MAX = 8;

  /** A caller whose right does not cover all ids may fill one of this many shares. */
  private static final int SHARES = 10;

  /** A change that breaks a rule. The message is for the caller. */
  public static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message, null, false, false);
    }
  }

  /** A change that is in effect, but that a restart may undo. The message is for the caller. */
  public static final class UnsavedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnsavedException() {
      super(
          "this node cannot write to node.data-dir, so a restart may undo the change; try again",
          null,
          false,
          false);
    }
  }

  /** Describes the rows of one table. */
  interface Format<T> {
    /** Returns the fields to store, with the row's key as {@code id}. */
    JsonObject write(T row);

    /** Reads what {@link #write} wrote, or throws. */
    T read(JsonObject fields);

    /** Returns the text that a right must cover. */
    String scope(T row);

    /** Returns the most rows. The table keeps as many removals. */
    int rowsMax();

    /** Changes are announced on the bus. Reading the store this often covers a lost message. */
    default int syncSeconds() {
      return 10;
    }

    /** Returns whether the row has expired. It then counts as removed. */
    default boolean hasEnded(T row) {
      return false;
    }
  }

  /**
   * The last change of an id. A removal stays, so that an old copy cannot undo it.
   *
   * @param by stands for the right with which the change was made
   * @param json as it was written, with any fields that only a later version knows
   */
  private record Change<T>(
      String id, T row, long atMillis, boolean isRemoval, int by, String json) {
    static final Comparator<Change<?>> ORDER =
        Comparator.<Change<?>>comparingLong(Change::atMillis).thenComparing(Change::json);

    void addTo(Map<String, Change<T>> table) {
      table.merge(id, this, (a, b) -> ORDER.compare(a, b) >= 0 ? a : b);
    }
  }

  private final String name;
  private final Format<T> format;
  private final Vertx vertx;
  private final ClusterBackend cluster;
  private final SavedFacts disk;
  private final Consumer<List<T>> onRows;
  private final List<List<String>> waiting = new CopyOnWriteArrayList<>();
  private volatile Map<String, Change<T>> changes = Map.of();
  private volatile boolean isCurrent;
  private volatile boolean wasRead;
  private Future<?> last = Future.succeededFuture();
  private long ticks;

  /**
   * Creates an empty table.
   *
   * @param name the rows' name in the plural, for the store, the disk and messages
   * @param onRows gets all rows at the start and after each exchange, one call at a time
   */
  ReplicatedTable(
      String name,
      Format<T> format,
      Vertx vertx,
      ClusterBackend cluster,
      Database database,
      Consumer<List<T>> onRows) {
    this.name = name;
    this.format = format;
    this.vertx = vertx;
    this.cluster = cluster;
    this.disk = new SavedFacts(database, name);
    this.onRows = onRows;
  }

  /** Reads the data directory and starts to follow the store. Call it before the store starts. */
  Future<Void> start() {
    return disk.read(this::parse)
        .map(
            rows -> {
              Map<String, Change<T>> saved = new HashMap<>();
              rows.forEach(change -> change.addTo(saved));
              adopt(saved);
              cluster.bus().listen(name, hint -> follow());
              vertx.setPeriodic(TICK_MILLIS, timer -> tick());
              return null;
            });
  }

  /** Returns whether the last exchange with the store succeeded. */
  boolean isCurrent() {
    return isCurrent;
  }

  /** Returns whether any exchange with the store has succeeded. */
  boolean wasRead() {
    return wasRead;
  }

  /** Returns whether this node holds a row or a removal. */
  boolean hasChanges() {
    return !changes.isEmpty();
  }

  /**
   * Stores a row, or fails with {@link RefusedException}.
   *
   * @param edit gets the id's present row or null, and returns the new one. It may throw {@link
   *     RefusedException}, and runs again if another node wrote first.
   */
  Future<Void> put(String id, List<String> granted, Function<@Nullable T, T> edit) {
    return change(
        granted,
        table -> {
          Change<T> before = table.get(id);
          T present = before == null || isGone(before) ? null : before.row();
          T wanted = edit.apply(present);
          if (present == null) {
            checkRoom(table, format.scope(wanted), granted);
          }
          record(table, wanted, false, granted);
        });
  }

  private void checkRoom(Map<String, Change<T>> table, String scope, List<String> granted) {
    Predicate<String> sharesLimit =
        other -> ClientIds.tenant(other).equals(ClientIds.tenant(scope));
    List<String> others =
        table.values().stream()
            .filter(change -> !isGone(change))
            .map(change -> format.scope(change.row()))
            .toList();
    int shareMax = format.rowsMax() / SHARES;
    if (others.size() >= format.rowsMax()) {
      throw new RefusedException("the cluster stores at most " + format.rowsMax() + " " + name);
    } else if (!granted.contains("*") && others.stream().filter(sharesLimit).count() >= shareMax) {
      throw new RefusedException("a tenant may have at most " + shareMax + " " + name);
    }
  }

  /** Removes the row with this row's id. */
  Future<Void> remove(T unwanted, List<String> granted) {
    return change(granted, table -> record(table, unwanted, true, granted));
  }

  private void record(
      Map<String, Change<T>> table, T row, boolean isRemoval, List<String> granted) {
    JsonObject json = format.write(row);
    Change<T> before = table.get(json.getString("id"));
    // The previous change may come from a node whose clock is ahead.
    long at = Math.max(System.currentTimeMillis(), before == null ? 0 : before.atMillis() + 1);
    json.put("at", at).put("removed", isRemoval).put("by", granted.hashCode());
    parse(json.encode()).addTo(table);
  }

  private Change<T> parse(String json) {
    try {
      JsonObject fields = new JsonObject(json);
      return new Change<>(
          fields.getString("id"),
          format.read(fields),
          fields.getLong("at"),
          fields.getBoolean("removed"),
          fields.getInteger("by", 0),
          json);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("malformed entry in the " + name, e);
    }
  }

  private boolean isGone(Change<T> change) {
    return change.isRemoval() || format.hasEnded(change.row());
  }

  /**
   * Merges this node's copy with the store's, for a caller's right or for none. It waits for the
   * disk too, because a caller who repeats a removal finds nothing left to remove.
   */
  Future<Void> sync(List<String> granted) {
    return change(granted, table -> {});
  }

  private void follow() {
    update(List.of(), table -> {});
  }

  /** Succeeds only when the store and this node's disk have the change. */
  private Future<Void> change(List<String> granted, Consumer<Map<String, Change<T>>> edit) {
    return update(granted, edit)
        .compose(
            stored ->
                save()
                    .timeout(DISK_MILLIS_MAX, TimeUnit.MILLISECONDS)
                    .recover(e -> Future.failedFuture(new UnsavedException())));
  }

  /** Runs one exchange with the store at a time. One tenant cannot fill the queue. */
  private synchronized Future<Void> update(
      List<String> granted, Consumer<Map<String, Change<T>>> edit) {
    if (waiting.size() >= WAITING_MAX
        || (!granted.contains("*")
            && Collections.frequency(waiting, granted) >= WAITING_PER_RIGHT_MAX)) {
      return Future.failedFuture("too many changes of " + name + " are waiting");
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

  private Future<Void> exchange(Consumer<Map<String, Change<T>>> edit, int attempts) {
    if (attempts == 0) {
      return Future.failedFuture("other nodes keep changing the " + name);
    }
    return cluster
        .store()
        .readMark(name)
        .map(mark -> mark.map(Buffer::buffer).map(Buffer::toJsonObject).orElseGet(JsonObject::new))
        .compose(stored -> merge(stored, edit))
        .compose(isStored -> isStored ? Future.succeededFuture() : exchange(edit, attempts - 1));
  }

  /**
   * Adopts the merged and edited table once the store has it. False if another node wrote first.
   */
  private Future<Boolean> merge(JsonObject stored, Consumer<Map<String, Change<T>>> edit) {
    Map<String, Change<T>> inStore = new HashMap<>();
    stored
        .getJsonArray("changes", new JsonArray())
        .forEach(json -> parse((String) json).addTo(inStore));
    Map<String, Change<T>> next = new HashMap<>(inStore);
    changes.values().forEach(change -> change.addTo(next));
    edit.accept(next);
    // Whoever has removed the most loses its oldest removals first.
    FairShares<String> removals = new FairShares<>();
    next.values().stream()
        .filter(this::isGone)
        .sorted(Change.ORDER)
        .forEach(change -> removals.add(change.id(), Integer.toString(change.by())));
    while (removals.size() > format.rowsMax()) {
      next.remove(removals.evict());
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
        .swapMark(name, version, value)
        .map(
            isStored -> {
              if (isStored) {
                adopt(next);
                cluster.bus().publish(name, Buffer.buffer());
              }
              return isStored;
            });
  }

  private void adopt(Map<String, Change<T>> next) {
    changes = next;
    save();
    onRows.accept(next.values().stream().filter(row -> !isGone(row)).map(Change::row).toList());
  }

  /** A failed write shows as a problem, and the next exchange repeats it. */
  private synchronized Future<Void> save() {
    return disk.replace(changes.values().stream().collect(toMap(Change::id, Change::json)));
  }

  private void tick() {
    if ((++ticks % format.syncSeconds() == 0 || !isCurrent) && waiting.isEmpty()) {
      follow();
    }
  }
}
