package io.phial.node.disk;

import io.phial.protocol.ClientIds;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history within its age and its size, a few thousand rows at a time. Ages are in running
 * time, so no step of a wall clock deletes anything. {@link #problems} is thread-safe; the rest
 * runs on the database's thread.
 *
 * <p>An eighth of the size is set aside for verdicts. They may also use what the other rows leave,
 * and give that back first, so a flood of them displaces nothing else.
 */
public final class HistoryPruner {
  private static final int ROWS_PER_CUT = 2_000;

  /** What a verdict needs in the table and its indexes. */
  private static final long VERDICT_BYTES = 350;

  /** About what the services need, with their index and timings. They displace no history. */
  private static final String SERVICE_BYTES =
      "SELECT total(130 + 2 * length(id) + coalesce(1.2 * length(record), 30 + length(id))) FROM services";

  private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

  /**
   * The row that says what is still the case: a job's latest run, or that something is ALIVE. An
   * anonymous client does not count, because it gets no last verdict if its node crashes.
   */
  private static final String IS_CURRENT =
      """
      (h.state = 'ALIVE' AND h.subject NOT GLOB '%s*'
        OR h.kind = 'run' AND EXISTS (SELECT 1 FROM facts
          WHERE kind = 'job' AND subject = h.subject AND state <> 'removed'))
      AND NOT EXISTS (SELECT 1 FROM history
        WHERE subject = h.subject AND kind = h.kind AND happened_at >= h.happened_at
        AND clock > h.clock)\
      """
          .formatted(ClientIds.ANONYMOUS_PREFIX);

  /** A place in the order of age. */
  private record Place(long bornMillis, long rowid) {
    static final Place START = new Place(Long.MIN_VALUE, 0);
  }

  /** The verdicts, or the other rows. */
  private static final class Part {
    final int isVerdict;

    /** The rows up to here were current when they were last looked at. */
    Place done = Place.START;

    Part(int isVerdict) {
      this.isVerdict = isVerdict;
    }
  }

  private final long retentionMillis;
  private final long bytesMax;
  private final Part verdicts = new Part(1);
  private final Part others = new Part(0);
  private long rewoundMillis;
  private long serviceBytes;
  private long countedAtBytes;
  private @Nullable Long fullMillis;
  private volatile boolean isLimitedBySize;

  /** Takes the age at which a row goes, and the size of the database at which the oldest go. */
  public HistoryPruner(Duration retention, long bytesMax) {
    this.retentionMillis = retention.toMillis();
    this.bytesMax = bytesMax;
  }

  /** Says so for a day after the size has cut the history short. */
  public List<String> problems() {
    return isLimitedBySize
        ? List.of(
            "this node drops its oldest history early; raise history.megabytes-max, or lower"
                + " history.retention")
        : List.of();
  }

  /** Returns the next deletion, which gives {@link #keptSinceMillis}, or null if none is due. */
  Database.@Nullable Work<Long> plan(Connection connection, long runningMillis)
      throws SQLException {
    isLimitedBySize = fullMillis != null && runningMillis - fullMillis < DAY_MILLIS;
    if (runningMillis - rewoundMillis >= DAY_MILLIS) {
      rewoundMillis = runningMillis;
      verdicts.done = Place.START;
      others.done = Place.START;
    }
    for (Part part : List.of(verdicts, others)) {
      Database.Work<Long> cut = oldest(connection, part, runningMillis - retentionMillis, true);
      if (cut != null) {
        return cut;
      }
    }
    Part part = tooLarge(connection);
    if (part == null) {
      return null;
    }
    fullMillis = runningMillis;
    isLimitedBySize = true;
    Database.Work<Long> cut = oldest(connection, part, Long.MAX_VALUE, true);
    if (cut != null) {
      return cut;
    }
    // Only current rows are left. The limit holds for them too; a job's fact has its last result.
    part.done = Place.START;
    return oldest(connection, part, Long.MAX_VALUE, false);
  }

  private @Nullable Part tooLarge(Connection connection) throws SQLException {
    long pages =
        number(connection, "PRAGMA page_count") - number(connection, "PRAGMA freelist_count");
    long bytes = pages * number(connection, "PRAGMA page_size");
    // Counting reads the whole table, so it waits until the file has changed by much.
    if (bytes > bytesMax - bytesMax / 8 && Math.abs(bytes - countedAtBytes) > bytesMax / 16) {
      countedAtBytes = bytes;
      serviceBytes = number(connection, SERVICE_BYTES);
    }
    bytes -= serviceBytes;
    if (bytes <= bytesMax - bytesMax / 8) {
      return null;
    }
    long reserved = bytesMax / 8 / VERDICT_BYTES;
    String some = "SELECT 1 FROM history WHERE is_verdict = 1 LIMIT " + reserved;
    long unused = reserved - number(connection, "SELECT count(*) FROM (" + some + ")");
    if (bytes + unused * VERDICT_BYTES <= bytesMax) {
      return null;
    }
    return unused == 0 ? verdicts : others;
  }

  private static Database.@Nullable Work<Long> oldest(
      Connection connection, Part part, long bornBeforeMillis, boolean keepsCurrent)
      throws SQLException {
    String query =
        """
        SELECT rowid, born_ms, happened_at, %s FROM history h
        WHERE is_verdict = %s AND (born_ms, rowid) > (%s, %s) AND born_ms < %s
        ORDER BY born_ms, rowid LIMIT %s\
        """
            .formatted(
                IS_CURRENT,
                part.isVerdict,
                part.done.bornMillis,
                part.done.rowid,
                bornBeforeMillis,
                ROWS_PER_CUT);
    List<String> rowids = new ArrayList<>();
    long untilMillis = 0;
    Place last = part.done;
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        last = new Place(rows.getLong(2), rows.getLong(1));
        if (!keepsCurrent || !rows.getBoolean(4)) {
          rowids.add(Long.toString(last.rowid));
          untilMillis = Math.max(untilMillis, rows.getLong(3));
        }
      }
    }
    // An ALIVE that was kept goes with the verdict that ended it, or it would look current again.
    // A row from a node whose clock was far ahead must not make the future look pruned.
    String deletion =
        """
        DELETE FROM history WHERE rowid IN (
          SELECT kept.rowid FROM (
            SELECT kind, subject, max(happened_at) AS happened_at, max(clock) AS clock
            FROM history WHERE rowid IN (%1$s) GROUP BY kind, subject) cut
          CROSS JOIN history kept ON kept.kind = cut.kind AND kept.subject = cut.subject
            AND kept.happened_at <= cut.happened_at AND kept.clock < cut.clock
            AND kept.state = 'ALIVE');
        DELETE FROM history WHERE rowid IN (%1$s);
        INSERT INTO pruned VALUES (%2$s, %3$s)
          ON CONFLICT DO UPDATE SET until_at = max(until_at, excluded.until_at);
        """
            .formatted(
                String.join(",", rowids),
                part.isVerdict,
                Math.min(untilMillis, System.currentTimeMillis()));
    Place end = last;
    return end.equals(part.done)
        ? null
        : writable -> {
          try (Statement statement = writable.createStatement()) {
            statement.executeUpdate(deletion);
          }
          part.done = end;
          return keptSinceMillis(writable);
        };
  }

  /** Returns the Unix time before which rows may have been pruned, or 0. */
  static long keptSinceMillis(Connection connection) throws SQLException {
    return number(connection, "SELECT max(until_at) FROM pruned");
  }

  /** Gives a restored database the {@link #keptSinceMillis} of its backup. */
  static long setKeptSince(Connection connection, long millis) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return statement.executeUpdate("REPLACE INTO pruned VALUES (1, " + millis + ")");
    }
  }

  private static long number(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      return rows.next() ? rows.getLong(1) : 0;
    }
  }
}
