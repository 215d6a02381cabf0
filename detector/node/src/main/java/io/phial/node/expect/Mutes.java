package io.phial.node.expect;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.wire.ClientIds;
import io.phial.node.disk.Database;
import io.phial.node.store.ClusterBackend;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Says which alerts nobody wants to hear about now. A mute changes no verdict and closes no alert.
 * Thread-safe; no method blocks.
 */
public final class Mutes {

  /** With as many removals, and with the longest texts, the table still fits into the store. */
  public static final int COUNT_MAX = 400;

  /**
   * One mute; see the schema {@code Mute}.
   *
   * @param id a prefix as in {@link ClientIds#hasPrefix}
   * @param until when it ends, in Unix milliseconds
   */
  public record Mute(String id, long until, String reason) {}

  private static final class Stored implements ReplicatedTable.Format<Mute> {
    @Override
    public JsonObject write(Mute row) {
      return JsonObject.of("id", row.id, "until", row.until, "reason", row.reason);
    }

    @Override
    public Mute read(JsonObject fields) {
      return new Mute(fields.getString("id"), fields.getLong("until"), fields.getString("reason"));
    }

    @Override
    public String scope(Mute row) {
      return scopeOf(row.id);
    }

    @Override
    public int rowsMax() {
      return COUNT_MAX;
    }

    @Override
    public int syncSeconds() {
      return 30; // These reads are much of an idle cluster's traffic.
    }

    @Override
    public boolean hasEnded(Mute row) {
      return row.until <= System.currentTimeMillis();
    }
  }

  private final ReplicatedTable<Mute> table;
  private volatile List<Mute> all = List.of();
  private volatile Set<String> mutedKeys = Set.of();

  /** Creates an empty table. */
  public Mutes(Vertx vertx, ClusterBackend cluster, Database database) {
    table = new ReplicatedTable<>("mutes", new Stored(), vertx, cluster, database, this::adopt);
  }

  private void adopt(List<Mute> stored) {
    all = stored.stream().sorted(Comparator.comparing(Mute::id)).toList();
  }

  /** Reads the data directory and starts to follow the store. Call it before the store starts. */
  public Future<Void> start() {
    return table.start();
  }

  /** Returns a text that only a right for all ids with this prefix covers. */
  public static String scopeOf(String prefix) {
    // No id contains this character, so it stands for any text.
    return prefix.replaceFirst("\\*$", "\0");
  }

  /** Returns the mutes that have not ended, by id. */
  public List<Mute> active(long nowMillis) {
    return all.stream().filter(mute -> mute.until > nowMillis).toList();
  }

  /** Returns whether this node's last attempt to read the store failed. */
  public boolean mayBeOutdated() {
    return !table.isCurrent();
  }

  /** Adds or replaces a mute, or fails with {@link ReplicatedTable.RefusedException}. */
  public Future<Void> put(Mute mute, List<String> granted) {
    return table.put(mute.id, granted, before -> mute);
  }

  /** Ends the mute with exactly this prefix, and returns whether there was one. */
  public Future<Boolean> end(String id, List<String> granted) {
    // Another node may have stored the mute a moment ago.
    return table
        .sync(granted)
        .map(current -> all.stream().anyMatch(mute -> mute.id.equals(id)))
        .compose(
            isKnown ->
                isKnown
                    ? table.remove(new Mute(id, 0, ""), granted).map(true)
                    : Future.succeededFuture(false));
  }

  /**
   * Returns until when an alert is muted, or 0. A fold is muted only while all of its clients are,
   * and an alert about Phial only by {@code *}.
   */
  public long until(AlertTable.Row row, long nowMillis) {
    Alert alert = row.alert();
    long until = latestEnd(alert.kind().isAboutPhial() ? "" : alert.subject());
    if (alert.kind() == Alert.Kind.MANY && row.clients().size() >= alert.count()) {
      until = Math.max(until, row.clients().stream().mapToLong(this::latestEnd).min().orElse(0));
    }
    return until > nowMillis ? until : 0;
  }

  private long latestEnd(String id) {
    long until = 0;
    for (Mute mute : all) {
      until = ClientIds.hasPrefix(id, mute.id) ? Math.max(until, mute.until) : until;
    }
    return until;
  }

  /**
   * Returns which alerts the receivers must not hear about. Call it after each evaluation. An alert
   * that recovered while it was muted stays so, because nothing is wrong any more.
   */
  public Predicate<Alert> apply(List<AlertTable.Row> rows, long nowMillis) {
    Set<String> keys = new HashSet<>();
    // The open row of a key comes after its closed ones, and decides.
    for (AlertTable.Row row : rows) {
      String key = row.alert().key();
      boolean hasRecovered = row.steadyAtMillis() != 0 || !row.alert().isOpen();
      if (until(row, nowMillis) != 0 || (hasRecovered && mutedKeys.contains(key))) {
        keys.add(key);
      } else {
        keys.remove(key);
      }
    }
    mutedKeys = keys;
    return alert -> keys.contains(alert.key());
  }
}
