package io.phial.node.database;

import io.phial.core.replication.Row;
import io.phial.node.database.HistoryTable.Page;
import io.phial.node.database.HistoryTable.Position;
import io.phial.node.database.HistoryTable.Search;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds one page of the history, with work that does not grow with the table. Up to {@value
 * #SUBJECTS_MAX} subjects are looked up one by one. For more, it reads back in time, and ends the
 * page after {@value #SCANNED_MAX} rows of one kind, however few have matched.
 */
final class HistorySearch {
  static final int SUBJECTS_MAX = 1_000;
  static final int SCANNED_MAX = 200_000;
  private static final long PAGE_BYTES_MAX = 1 << 20;

  /** The rows that only prove that a node was running would bury the others. */
  private static final String NEWEST =
      "SELECT happened_at, clock, stream, rowid FROM history INDEXED BY %s"
          + " WHERE kind = ? AND happened_at BETWEEN ? AND ? AND (%s)"
          + " AND (happened_at, clock, stream) < (?, ?, ?) AND state <> 'running' AND ? IN ('', state)"
          + " AND (? = '' OR instr(author, ? || ' (token ') = 1 OR instr(author, ' (token ' || ? || ')'))"
          + " ORDER BY happened_at DESC, clock DESC, stream DESC LIMIT ?";

  private record Latest(String subject, long atMillis) {}

  private final PreparedStatements statements;
  private final Search search;
  private final long lastMillis;

  /** The newest matches so far with their rowids, one more than the page holds. */
  private final TreeMap<Position, Long> found = new TreeMap<>();

  /** Rows before this time have not all been looked at. */
  private long scannedFromMillis;

  HistorySearch(PreparedStatements statements, Search search) {
    this.statements = statements;
    this.search = search;
    lastMillis = search.before().atMillis();
    scannedFromMillis = search.fromMillis();
  }

  /** Returns the subjects that have rows of a kind. Stops at one more than the maximum. */
  static Set<String> subjects(
      PreparedStatements statements, String kind, IdRanges wanted, int countMax)
      throws SQLException {
    String next =
        "(SELECT min(subject) FROM history INDEXED BY history_by_subject"
            + " WHERE kind = ?1 AND subject %s AND subject <= ?3)";
    String query =
        "WITH RECURSIVE walk(id) AS (SELECT %s UNION ALL SELECT %s FROM walk WHERE id NOT NULL)"
                .formatted(next.replace("%s", ">= ?2"), next.replace("%s", "> id"))
            + " SELECT id FROM walk WHERE id NOT NULL LIMIT ?4";
    Set<String> all = new TreeSet<>();
    for (IdRanges.Range range : wanted.ranges()) {
      if (all.size() <= countMax) {
        all.addAll(
            statements.list(
                row -> row.getString(1), query, kind, range.first(), range.last(), countMax + 1));
      }
    }
    return all;
  }

  Page run() throws SQLException {
    for (Map.Entry<String, IdRanges> part : search.kinds().entrySet()) {
      String kind = part.getKey();
      if (part.getValue().equals(IdRanges.ALL)) {
        take("history_by_time", kind, "TRUE", List.of());
        continue;
      }
      Set<String> subjects = subjects(statements, kind, part.getValue(), SUBJECTS_MAX);
      if (subjects.size() <= SUBJECTS_MAX) {
        lookUp(kind, subjects);
      } else {
        scan(kind, part.getValue());
      }
    }
    return page();
  }

  /** Starting with the subject that has the newest row fills the page soonest. */
  private void lookUp(String kind, Set<String> subjects) throws SQLException {
    List<Latest> all = new ArrayList<>();
    for (String subject : subjects) {
      all.addAll(
          statements.list(
              row -> new Latest(subject, row.getLong(1)),
              "SELECT happened_at FROM history INDEXED BY history_by_subject WHERE kind = ?"
                  + " AND subject = ? AND happened_at <= ? ORDER BY happened_at DESC LIMIT 1",
              kind,
              subject,
              lastMillis));
    }
    all.sort(Comparator.comparingLong(Latest::atMillis).reversed());
    for (Latest one : all) {
      if (one.atMillis >= firstMillis()) {
        take("history_by_subject", kind, "subject = ?", List.of(one.subject));
      }
    }
  }

  private void scan(String kind, IdRanges subjects) throws SQLException {
    statements
        .list(
            row -> row.getLong(1),
            "SELECT happened_at FROM history INDEXED BY history_by_time WHERE kind = ?"
                + " AND happened_at BETWEEN ? AND ? ORDER BY happened_at DESC LIMIT 1 OFFSET ?",
            kind,
            firstMillis(),
            lastMillis,
            SCANNED_MAX)
        .forEach(millis -> scannedFromMillis = millis);
    List<String> bounds = new ArrayList<>();
    subjects.ranges().forEach(range -> Collections.addAll(bounds, range.first(), range.last()));
    List<String> each = Collections.nCopies(bounds.size() / 2, "subject BETWEEN ? AND ?");
    take("history_by_time", kind, String.join(" OR ", each), bounds);
  }

  /** Returns the earliest time at which a row can still get onto the page. */
  private long firstMillis() {
    return found.size() > search.limit()
        ? Math.max(scannedFromMillis, found.firstKey().atMillis())
        : scannedFromMillis;
  }

  private void take(String index, String kind, String condition, List<String> texts)
      throws SQLException {
    Position before = search.before();
    List<Object> values = new ArrayList<>(List.of(kind, firstMillis(), lastMillis));
    values.addAll(texts);
    Collections.addAll(values, lastMillis, before.clock(), before.stream(), search.state());
    Collections.addAll(
        values, search.author(), search.author(), search.author(), search.limit() + 1);
    statements
        .list(
            row ->
                Map.entry(
                    new Position(row.getLong(1), row.getLong(2), row.getLong(3)), row.getLong(4)),
            NEWEST.formatted(index, condition),
            values.toArray())
        .forEach(match -> found.put(match.getKey(), match.getValue()));
    while (found.size() > search.limit() + 1) {
      found.pollFirstEntry();
    }
  }

  private Page page() throws SQLException {
    List<Row> rows = new ArrayList<>();
    long bytes = 0;
    Position last = search.before();
    Position end = Position.startOf(scannedFromMillis);
    for (Map.Entry<Position, Long> match : found.tailMap(end, true).descendingMap().entrySet()) {
      if (rows.size() == search.limit() || bytes > PAGE_BYTES_MAX) {
        return new Page(rows, last);
      }
      String query = "SELECT * FROM history WHERE rowid = ?";
      Row row = statements.list(SqliteDisk::row, query, match.getValue()).get(0);
      rows.add(row);
      bytes += row.bytes();
      last = match.getKey();
    }
    return new Page(rows, scannedFromMillis > search.fromMillis() ? end : null);
  }
}
