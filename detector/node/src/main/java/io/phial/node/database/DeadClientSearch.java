package io.phial.node.database;

import io.phial.core.replication.Row;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds the clients whose last verdict in the history is DEAD, by a part of their id. It reads the
 * whole index of verdicts, in steps, so that writes need not wait for it. One thread at a time.
 */
public final class DeadClientSearch {
  static final int ROWS_PER_STEP = 20_000;

  private static final String VERDICTS =
      " FROM history INDEXED BY history_by_subject WHERE kind = 'client' AND subject > ?";

  /**
   * SQLite takes the other columns from the row that has the maximum. Its LIKE folds only A to Z.
   */
  private static final String DEAD =
      "SELECT subject, place FROM (SELECT subject, state, rowid AS place, max(clock)"
          + VERDICTS
          + " AND subject <= ? AND subject LIKE ? ESCAPE '\\' GROUP BY subject) WHERE state = 'DEAD'";

  private static final String AFTER_ALL = Character.toString(Character.MAX_CODE_POINT);

  /**
   * What a search has found.
   *
   * @param total how many clients match, on all pages
   * @param rows the last verdicts of one page of them, sorted by id
   */
  public record Found(long total, List<Row> rows) {}

  private final String pattern;
  private final Predicate<String> isWanted;
  private final String after;
  private final int limit;
  private final TreeMap<String, Long> page = new TreeMap<>();
  private String readUntil = "";
  private long total;

  /**
   * Prepares a search.
   *
   * @param part the case of its letters A to Z is ignored
   * @param isWanted tests the ids that contain it, on the database's thread
   * @param after the page begins after this id
   */
  public DeadClientSearch(String part, Predicate<String> isWanted, String after, int limit) {
    this.pattern = "%" + part.replaceAll("[%_\\\\]", "\\\\$0") + "%";
    this.isWanted = isWanted;
    this.after = after;
    this.limit = limit;
  }

  /** Reads on, and returns whether more is left. */
  boolean step(PreparedStatements statements) throws SQLException {
    String next = "SELECT subject" + VERDICTS + " ORDER BY subject LIMIT 1 OFFSET " + ROWS_PER_STEP;
    List<String> end = statements.list(row -> row.getString(1), next, readUntil);
    String until = end.isEmpty() ? AFTER_ALL : end.getFirst();
    statements.list(row -> add(row.getString(1), row.getLong(2)), DEAD, readUntil, until, pattern);
    readUntil = until;
    return !end.isEmpty();
  }

  private boolean add(String id, long rowid) {
    if (!isWanted.test(id)) {
      return false;
    }
    total++;
    if (id.compareTo(after) > 0) {
      page.put(id, rowid);
    }
    if (page.size() > limit) {
      page.pollLastEntry();
    }
    return true;
  }

  /** Reads the rows of the page. A row that has been pruned meanwhile is left out. */
  Found finish(PreparedStatements statements) throws SQLException {
    String query = "SELECT * FROM history WHERE rowid = ? AND kind = 'client' AND subject = ?";
    List<Row> rows = new ArrayList<>();
    for (var match : page.entrySet()) {
      rows.addAll(statements.list(SqliteDisk::row, query, match.getValue(), match.getKey()));
    }
    return new Found(total, rows);
  }
}
