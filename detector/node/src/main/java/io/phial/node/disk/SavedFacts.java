package io.phial.node.disk;

import io.vertx.core.Future;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One kind of rows in the table {@code facts}, as JSON by id. Thread-safe; no method blocks. */
public final class SavedFacts {
  private final Database database;
  private final String kind;

  /** What the disk has. */
  private volatile Map<String, String> saved = Map.of();

  private Map<String, String> wanted = Map.of();
  private Future<Void> lastWrite = Future.succeededFuture();
  private boolean isQueued;

  /** Takes the name of the rows in the plural, which problems use too. */
  public SavedFacts(Database database, String kind) {
    this.database = database;
    this.kind = kind;
  }

  /**
   * Reads all rows. Call it once, before the first write.
   *
   * @param parse may throw {@link IllegalArgumentException}; the row is then shown as lost
   */
  public <T> Future<List<T>> read(Function<String, T> parse) {
    return database.read(connection -> parseAll(select(connection), parse), List.of());
  }

  private Map<String, String> select(Connection connection) throws SQLException {
    Map<String, String> all = new HashMap<>();
    try (PreparedStatement query =
        connection.prepareStatement("SELECT id, json FROM facts WHERE kind = ?")) {
      query.setString(1, kind);
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          all.put(rows.getString(1), rows.getString(2));
        }
      }
    }
    saved = all;
    return all;
  }

  private <T> List<T> parseAll(Map<String, String> rows, Function<String, T> parse) {
    List<T> parsed = new ArrayList<>();
    for (String json : rows.values()) {
      try {
        parsed.add(parse.apply(json));
      } catch (IllegalArgumentException e) {
        // Counted below. The text may hold the hash of a secret, so it is not logged.
      }
    }
    if (parsed.size() < rows.size()) {
      database.onLoss("some of its " + kind + " are unreadable", rows.size() - parsed.size());
    }
    return parsed;
  }

  /**
   * Makes these the only rows, by writing those that differ. Completes when the disk has them or
   * those of a later call. Nothing repeats a failed write but the next call.
   */
  public synchronized Future<Void> replace(Map<String, String> rows) {
    if (!database.isOnDisk() || (lastWrite.succeeded() && rows.equals(saved))) {
      return Future.succeededFuture();
    }
    wanted = Map.copyOf(rows);
    if (!isQueued) {
      isQueued = true;
      lastWrite = lastWrite.transform(before -> writeWanted());
    }
    return lastWrite;
  }

  private synchronized Future<Void> writeWanted() {
    isQueued = false;
    Map<String, String> rows = wanted;
    return database
        .write(kind, connection -> writeDifference(connection, rows))
        .andThen(written -> saved = written.succeeded() ? rows : saved);
  }

  private @Nullable Void writeDifference(Connection connection, Map<String, String> rows)
      throws SQLException {
    try (PreparedStatement put =
            connection.prepareStatement("REPLACE INTO facts VALUES (?, ?, ?)");
        PreparedStatement delete =
            connection.prepareStatement("DELETE FROM facts WHERE kind = ? AND id = ?")) {
      put.setString(1, kind);
      delete.setString(1, kind);
      for (Map.Entry<String, String> row : rows.entrySet()) {
        if (!row.getValue().equals(saved.get(row.getKey()))) {
          put.setString(2, row.getKey());
          put.setString(3, row.getValue());
          put.executeUpdate();
        }
      }
      for (String id : saved.keySet()) {
        if (!rows.containsKey(id)) {
          delete.setString(2, id);
          delete.executeUpdate();
        }
      }
    }
    return null;
  }
}
