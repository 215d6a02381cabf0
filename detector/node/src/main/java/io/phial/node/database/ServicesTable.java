package io.phial.node.database;

import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import io.phial.node.replication.ServiceStatePage;
import java.security.SecureRandom;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The table {@code services}. Use it only on the database's thread. */
final class ServicesTable {
  private static final String SELECT =
      "SELECT id, is_failure, generation, clock, stream, number, born_ms, record FROM services";
  private static final String IN_RANGE = " WHERE stream = ? AND number BETWEEN ? AND ?";

  /** This is {@link Row#merge}. Reading each row first would double the cost. */
  private static final String MERGE =
      """
      INSERT INTO services VALUES (?, ?, ?, ?4, ?5, ?6, ?7, ?8, ?9) ON CONFLICT DO UPDATE
      SET (generation, clock, stream, number, born_ms, record) = (?4, ?5, ?6, ?7, ?8, ?9)
      WHERE (?4, ?9 IS NULL, ?5, ?6, ?7) > (generation, record IS NULL, clock, stream, number)
      """;

  /** Further removals expire early. A node that has missed one then fetches all states anew. */
  private static final int REMOVALS_MAX = 250_000;

  private ServicesTable() {}

  static void write(PreparedStatements sql, DiskState changes) throws SQLException {
    for (SequenceRange range : changes.discarded()) {
      sql.update("DELETE FROM services" + IN_RANGE, range.stream(), range.first(), range.last());
      sql.update("DELETE FROM spans WHERE is_expired = 0 AND stream = ?", range.stream());
    }
    for (Row row : changes.rows()) {
      if (row.hasServiceState()) {
        Row.Text text = row.text();
        sql.update(
            MERGE,
            Slots.slotOf(text.subject()),
            text.subject(),
            text.kind().equals(Row.SERVICE_FAILURE),
            row.generation(),
            row.clock(),
            row.stream(),
            row.number(),
            row.bornMillis(),
            row.isRemoval() ? null : Base64.getDecoder().decode(text.record()));
      }
    }
    for (SequenceRange range : changes.expired()) {
      sql.update(
          "DELETE FROM services INDEXED BY removed_services" + IN_RANGE + " AND record IS NULL",
          range.stream(),
          range.first(),
          range.last());
    }
  }

  static List<Row> read(PreparedStatements sql, SequenceRange range, int countMax)
      throws SQLException {
    return sql.list(
        ServicesTable::row,
        SELECT + IN_RANGE + " ORDER BY number LIMIT ?",
        range.stream(),
        range.first(),
        range.last(),
        countMax);
  }

  static ServiceStatePage read(PreparedStatements sql, int[] slots) throws SQLException {
    List<Row> rows = new ArrayList<>();
    int count = 0;
    while (count < slots.length && rows.size() < ServiceStatePage.ROWS_MAX) {
      rows.addAll(sql.list(ServicesTable::row, SELECT + " WHERE slot = ?", slots[count++]));
    }
    return new ServiceStatePage(rows, count, true);
  }

  /** Returns what the state of a service has of its checks, or null. */
  static @Nullable SavedChecks checksOf(PreparedStatements sql, String id) throws SQLException {
    String query =
        "SELECT record FROM services WHERE slot = ? AND id = ? AND is_failure = 0 AND record NOT NULL";
    List<byte[]> found = sql.list(at -> at.getBytes(1), query, Slots.slotOf(id), id);
    try {
      return found.isEmpty() ? null : ClientRecordCodec.decode(found.get(0)).checks();
    } catch (MalformedRecordException reportedByItsOwner) {
      return null;
    }
  }

  private static Row row(ResultSet at) throws SQLException {
    byte[] record = at.getBytes(8);
    var text =
        new Row.Text(
            at.getBoolean(2) ? Row.SERVICE_FAILURE : Row.SERVICE,
            at.getString(1),
            record == null ? Row.REMOVED : "",
            "{}",
            "",
            record == null ? "" : Base64.getEncoder().encodeToString(record));
    return new Row(
        at.getLong(5), at.getLong(6), at.getLong(3), at.getLong(4), at.getLong(7), 0, "", text);
  }

  static List<SequenceRange> removed(PreparedStatements sql, long bornBeforeMillis)
      throws SQLException {
    return sql.list(
        at -> new SequenceRange(at.getLong(1), 1, at.getLong(2)),
        """
        SELECT stream, max(number) FROM services INDEXED BY removed_services
        WHERE record IS NULL AND born_ms < max(?1, coalesce((
          SELECT born_ms FROM services INDEXED BY removed_services WHERE record IS NULL
          ORDER BY born_ms DESC LIMIT 1 OFFSET ?2), ?1))
        GROUP BY stream
        """,
        bornBeforeMillis,
        REMOVALS_MAX);
  }

  /**
   * Moves the records of 0.2.0 into a new stream of states, which the other nodes then fetch. They
   * have no logical clock, so the time of the last report stands in for it.
   *
   * @return how many were unreadable
   */
  static int migrate(PreparedStatements sql) throws SQLException {
    long stream = ReplicationLane.VERDICTS.stream(new SecureRandom().nextLong());
    long number = 0;
    int unreadable = 0;
    for (byte[] bytes : sql.list(at -> at.getBytes(1), "SELECT record FROM clients")) {
      try {
        ClientRecord record = ClientRecordCodec.decode(bytes);
        String id = record.spec().id();
        long clock = 1_000 * lastReportMillis(record);
        sql.update(
            MERGE,
            Slots.slotOf(id),
            id,
            false,
            ServiceState.version(clock, record.verdict()),
            0,
            stream,
            ++number,
            0,
            bytes);
      } catch (MalformedRecordException e) {
        unreadable++;
      }
    }
    sql.update("INSERT INTO spans SELECT 0, ?1, 1, ?2 WHERE ?2 > 0", stream, number);
    sql.update("DELETE FROM clients");
    return unreadable;
  }

  private static long lastReportMillis(ClientRecord record) {
    LastVerdict last = record.last();
    long millis = Math.max(record.lastSeenEpochMillis(), record.statedEpochMillis());
    return last != null
            && (last.evidence() == Evidence.GOODBYE || last.evidence() == Evidence.REPORTED)
        ? Math.max(millis, last.atEpochMillis())
        : millis;
  }
}
