package io.phial.node.database;

import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.node.replication.Disk;
import io.phial.node.replication.ServiceStatePage;
import io.phial.node.replication.ServiceTimingStore;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The replicated store's disk in SQLite: the tables {@code facts}, {@code history}, {@code
 * services}, {@code timings}, {@code spans} and {@code process}. Thread-safe; no method blocks.
 * Results complete on the caller's context.
 */
public final class SqliteDisk implements Disk, ServiceTimingStore {
  /** About what the facts need, on the disk and in the heap. */
  static final String FACT_BYTES =
      "SELECT total(350 + length(subject) + length(details) + length(author)) FROM facts";

  /** The process that used the disk before this one. Times are Unix milliseconds. */
  public record LastProcess(String node, long startedAtMillis, long seenAtMillis) {
    /** Whether it stands for a restored backup, which has only the moment at which it was taken. */
    public boolean isBackup() {
      return startedAtMillis == seenAtMillis;
    }
  }

  private final Database database;
  private final String node;
  private final long startNanos = System.nanoTime();
  private volatile @Nullable LastProcess previous;
  private volatile RetentionWatermarks keptSince = RetentionWatermarks.ALWAYS;
  private final AtomicLong bytesUntilPruning = new AtomicLong();
  private volatile Promise<Void> pruningDue = Promise.promise();

  /** Takes the id of this node. */
  public SqliteDisk(Database database, String node) {
    this.database = database;
    this.node = node;
  }

  /** Returns the process before this one once the disk is loaded, or null if there was none. */
  public @Nullable LastProcess previous() {
    return previous;
  }

  /** Returns how far the history has been pruned. */
  public RetentionWatermarks keptSince() {
    return keptSince;
  }

  /** Deletes some of the history that is too old or too much. Returns whether more may be due. */
  @SuppressWarnings("NullAway") // It ignores the bounds of type variables, and null means no plan.
  public Future<Boolean> prune(HistoryPruner pruner, long runningMillis) {
    return database
        .read(connection -> pruner.plan(connection, runningMillis), null)
        .compose(cut -> {
          if (cut == null) {
            return database.read(connection -> pruner.shrink(connection, runningMillis), false);
          }
          return HistoryPruner.GO_ON.equals(cut)
              ? Future.succeededFuture(true)
              : database.write("history", connection -> keptSince = cut.run(connection)).map(true);
        });
  }

  /**
   * Returns a promise that {@link #write} completes once so much has been written that pruning
   * should not wait for its timer. The next call replaces the promise.
   */
  public Promise<Void> nextPruning(HistoryPruner pruner) {
    Promise<Void> due = Promise.promise();
    bytesUntilPruning.set(pruner.bytesBetweenSteps());
    pruningDue = due;
    return due;
  }

  /**
   * Drops all removals if the facts need more than this, so that the node can load them. That costs
   * a node that has missed one only a comparison of all facts. Call it before {@link #load}. Never
   * fails.
   */
  public Future<?> dropRemovalsBeyond(long bytesMax) {
    String expiry =
        """
        REPLACE INTO spans SELECT 1, stream, first, min(last, number) FROM spans JOIN (
          SELECT stream, max(number) AS number FROM facts WHERE state = 'removed' GROUP BY stream)
        USING (stream) WHERE is_expired = 0 AND first <= number\
        """;
    PreparedStatements.Question<Integer> drop =
        sql -> sql.update(expiry) + sql.update("DELETE FROM facts WHERE state = 'removed'");
    return database
        .read(PreparedStatements.of(sql -> HistoryPruner.number(sql, FACT_BYTES) > bytesMax), false)
        .compose(isTooMuch ->
            isTooMuch
                ? database.write("state and history", PreparedStatements.of(drop))
                : Future.succeededFuture())
        .otherwiseEmpty();
  }

  @Override
  public Future<DiskState> load() {
    return database.read(this::load, DiskState.EMPTY);
  }

  private DiskState load(Connection connection) throws SQLException {
    List<Row> facts = rows(connection, "SELECT * FROM facts");
    keptSince = HistoryPruner.keptSince(connection);
    long clock = facts.stream().mapToLong(Row::clock).max().orElse(0);
    long runningMillis = facts.stream().mapToLong(Row::bornMillis).max().orElse(0);
    try (Statement query = connection.createStatement();
        ResultSet last =
            query.executeQuery(
                "SELECT node, started_at, seen_at, clock, running_ms FROM process")) {
      if (last.next()) {
        previous = new LastProcess(last.getString(1), last.getLong(2), last.getLong(3));
        clock = Math.max(clock, last.getLong(4));
        runningMillis = last.getLong(5);
      }
    }
    return new DiskState(
        clock, runningMillis, List.of(), facts, ranges(connection, 0), ranges(connection, 1));
  }

  private static List<SequenceRange> ranges(Connection connection, int isExpired)
      throws SQLException {
    List<SequenceRange> ranges = new ArrayList<>();
    try (Statement query = connection.createStatement();
        ResultSet rows =
            query.executeQuery(
                "SELECT stream, first, last FROM spans WHERE first BETWEEN 1 AND last"
                    + (" AND is_expired = " + isExpired))) {
      while (rows.next()) {
        ranges.add(new SequenceRange(rows.getLong(1), rows.getLong(2), rows.getLong(3)));
      }
    }
    return ranges;
  }

  /** Runs a query for all columns of the facts or of the history. */
  static List<Row> rows(Connection connection, String query, Object... values) throws SQLException {
    return PreparedStatements.of(sql -> sql.list(SqliteDisk::row, query, values)).run(connection);
  }

  static Row row(ResultSet at) throws SQLException {
    long stream = at.getLong(1);
    return new Row(
        stream,
        at.getLong(2),
        ReplicationLane.of(stream) == ReplicationLane.FACTS ? at.getLong(3) : 0,
        at.getLong(4),
        at.getLong(5),
        at.getLong(6),
        at.getString(7),
        new Row.Text(
            at.getString(8),
            at.getString(9),
            at.getString(10),
            at.getString(11),
            at.getString(12)));
  }

  @Override
  public Future<Void> write(DiskState changes) {
    Future<Void> written =
        database.write("state and history", connection -> write(connection, changes, self()));
    if (bytesUntilPruning.addAndGet(-changes.rows().stream().mapToLong(Row::bytes).sum()) < 0) {
      pruningDue.tryComplete();
    }
    return written;
  }

  private LastProcess self() {
    long nowMillis = System.currentTimeMillis();
    long runMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    return new LastProcess(node, nowMillis - runMillis, nowMillis);
  }

  /** Runs the statements of one transaction. */
  static int write(Connection connection, DiskState changes, LastProcess writer)
      throws SQLException {
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      for (Row fact : changes.deleted()) {
        sql.update(
            "DELETE FROM facts WHERE kind = ? AND subject = ?",
            fact.text().kind(),
            fact.text().subject());
      }
      insert(
          connection,
          changes.rows().stream()
              .filter(row -> row.lane() == ReplicationLane.FACTS || row.belongsInHistory())
              .toList());
      ServicesTable.write(sql, changes);
      replace(sql, 0, changes.held());
      replace(sql, 1, changes.expired());
      return sql.update(
          "REPLACE INTO process VALUES (1, ?, ?, ?, ?, ?)",
          writer.node,
          writer.startedAtMillis,
          writer.seenAtMillis,
          changes.clock(),
          changes.runningMillis());
    }
  }

  private static void insert(Connection connection, List<Row> rows) throws SQLException {
    String values = " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
    try (PreparedStatement facts = connection.prepareStatement("REPLACE INTO facts" + values);
        PreparedStatement history =
            connection.prepareStatement("INSERT OR IGNORE INTO history" + values)) {
      for (Row row : rows) {
        boolean isFact = row.lane() == ReplicationLane.FACTS;
        PreparedStatement insert = isFact ? facts : history;
        insert.setLong(1, row.stream());
        insert.setLong(2, row.number());
        insert.setLong(
            3, isFact ? row.generation() : row.lane() == ReplicationLane.VERDICTS ? 1 : 0);
        insert.setLong(4, row.clock());
        insert.setLong(5, row.bornMillis());
        insert.setLong(6, row.atMillis());
        insert.setString(7, row.node());
        insert.setString(8, row.text().kind());
        insert.setString(9, row.text().subject());
        insert.setString(10, row.text().state());
        insert.setString(11, row.text().details());
        insert.setString(12, row.text().author());
        insert.executeUpdate();
      }
    }
  }

  private static void replace(PreparedStatements sql, int isExpired, List<SequenceRange> ranges)
      throws SQLException {
    for (long stream : ranges.stream().map(SequenceRange::stream).distinct().toList()) {
      sql.update("DELETE FROM spans WHERE is_expired = ? AND stream = ?", isExpired, stream);
    }
    for (SequenceRange range : ranges) {
      sql.update(
          "INSERT INTO spans VALUES (?, ?, ?, ?)",
          isExpired,
          range.stream(),
          range.first(),
          range.last());
    }
  }

  @Override
  public Future<List<Row>> read(SequenceRange range) {
    return database.read(PreparedStatements.of(sql -> read(sql, range)), List.of());
  }

  /** A verdict gets its state back, unless a later one has replaced that. */
  private static List<Row> read(PreparedStatements sql, SequenceRange range) throws SQLException {
    String query =
        "SELECT * FROM history WHERE stream = ? AND number BETWEEN ? AND ? ORDER BY number LIMIT ?";
    int countMax = RowBatch.ROWS_MAX + 1;
    Map<Long, Row> rows = new TreeMap<>();
    sql.list(SqliteDisk::row, query, range.stream(), range.first(), range.last(), countMax)
        .forEach(row -> rows.put(row.number(), row));
    for (Row state : ServicesTable.read(sql, range, countMax)) {
      rows.merge(
          state.number(),
          state,
          (verdict, it) -> verdict.withState(it.generation(), it.text().record()));
    }
    return rows.values().stream().limit(countMax).toList();
  }

  @Override
  public Future<ServiceStatePage> states(int[] slots) {
    return database.read(
        PreparedStatements.of(sql -> ServicesTable.read(sql, slots)),
        new ServiceStatePage(List.of(), slots.length, true));
  }

  @Override
  public Future<List<SequenceRange>> removedServices(long bornBeforeMillis) {
    return database.read(
        PreparedStatements.of(sql -> ServicesTable.removed(sql, bornBeforeMillis)), List.of());
  }

  @Override
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    PreparedStatements.Question<?> write =
        sql -> {
          for (Map.Entry<Integer, byte[]> slot : bySlot.entrySet()) {
            sql.update("REPLACE INTO timings VALUES (?, ?)", slot.getKey(), slot.getValue());
          }
          return true;
        };
    return database.isOnDisk()
        ? database.write("clients' last heartbeats", PreparedStatements.of(write))
        : Future.succeededFuture();
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    Map<Integer, byte[]> found = new HashMap<>();
    String query = "SELECT * FROM timings WHERE slot IN (SELECT value FROM json_each(?))";
    String wanted = Arrays.toString(slots.stream().toArray());
    return database
        .read(
            PreparedStatements.of(sql ->
                sql.list(at -> found.put(at.getInt(1), at.getBytes(2)) == null, query, wanted)),
            List.of())
        .map(found);
  }

  @Override
  public Future<List<Row>> latestVerdicts(int countMax) {
    String query = "SELECT * FROM history WHERE is_verdict = 1 ORDER BY born_ms DESC LIMIT ?";
    return database.read(connection -> rows(connection, query, countMax), List.of());
  }
}
