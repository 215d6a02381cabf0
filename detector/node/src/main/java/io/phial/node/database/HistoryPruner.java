package io.phial.node.database;

import io.phial.common.UsageCounts;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history within its age and its size, a few thousand rows at a time. Ages are in running
 * time, so no step of a wall clock deletes anything. {@link #problems} is thread-safe; the rest
 * runs on the database's thread.
 *
 * <p>When the size is reached, the largest tenant loses its oldest rows, in the order of {@link
 * Part}. An eighth of the size is set aside for verdicts. They may also use what the other rows
 * leave, and give that back first, so a flood of them displaces nothing else.
 */
public final class HistoryPruner {
  /** The plan of a step that has only read. */
  static final Database.Work<RetentionWatermarks> GO_ON = HistoryPruner::keptSince;

  /**
   * Writes and queries wait for a step, so it deletes or looks up only this many rows more than
   * were written since the step before it.
   */
  private static final int ROWS_PER_CUT = 2_000;

  private static final int ROWS_PER_READ = 10_000;

  /**
   * Phial's own rows, and those of further tenants, are counted under this name. It is no tenant.
   */
  private static final String OTHERS = "others/";

  private static final int TENANTS_MAX = 4_096;

  /** A row's owner, and about what it needs in the table and its indexes. */
  private static final String COLUMNS =
      "rowid, born_ms, happened_at, is_verdict, kind, subject,"
          + " 150 + 3 * octet_length(subject) + octet_length(details) + octet_length(author)";

  /** About what the services need, with their index and timings. They displace no history. */
  private static final String SERVICE_BYTES =
      "SELECT total(130 + 2 * length(id) + coalesce(1.2 * length(record), 30 + length(id))) FROM services";

  /**
   * The row that says what is still the case: a job's latest run, or that something is ALIVE. An
   * anonymous client does not count, because it gets no last verdict if its node crashes.
   */
  private static final String IS_CURRENT =
      """
      SELECT (h.state = 'ALIVE' AND h.subject NOT GLOB '%s*'
        OR h.kind = 'run' AND EXISTS (SELECT 1 FROM facts
          WHERE kind = 'job' AND subject = h.subject AND state <> 'removed'))
      AND NOT EXISTS (SELECT 1 FROM history
        WHERE subject = h.subject AND kind = h.kind AND happened_at >= h.happened_at
        AND clock > h.clock)
      FROM history h WHERE rowid = ?\
      """
          .formatted(ClientIds.ANONYMOUS_PREFIX);

  /** An ALIVE that was kept goes with the verdict that ended it, or it would look current again. */
  private static final String DELETION =
      """
      DELETE FROM history WHERE rowid IN (
        SELECT value FROM json_each(?1)
        UNION SELECT kept.rowid FROM (
          SELECT kind, subject, max(happened_at) AS happened_at, max(clock) AS clock
          FROM history WHERE rowid IN (SELECT value FROM json_each(?1)) GROUP BY kind, subject) cut
        CROSS JOIN history kept ON kept.kind = cut.kind AND kept.subject = cut.subject
          AND kept.happened_at <= cut.happened_at AND kept.clock < cut.clock
          AND kept.state = 'ALIVE')
      RETURNING
      """
          + COLUMNS;

  /**
   * What a tenant loses after its surplus of verdicts, in this order. A job's fact has its last
   * result too.
   */
  private enum Part {
    RUNS_AND_ALERTS(false, true),
    VERDICTS(true, true),
    CURRENT_VERDICTS(true, false),
    CURRENT_RUNS(false, false),
    CHANGES(false, false);

    final boolean isVerdict;
    final boolean keepsCurrent;

    Part(boolean isVerdict, boolean keepsCurrent) {
      this.isVerdict = isVerdict;
      this.keepsCurrent = keepsCurrent;
    }
  }

  /** The rows of one tenant that may go, or without a tenant those that are too old. */
  private record Selection(
      @Nullable String tenant, boolean isVerdict, boolean keepsCurrent, boolean isChanges) {
    Selection(@Nullable String tenant, Part part) {
      this(tenant, part.isVerdict, part.keepsCurrent, part == Part.CHANGES);
    }
  }

  /** A row, and its place in the order of age. */
  private record Entry(
      long rowid,
      long bornMillis,
      long atMillis,
      boolean isVerdict,
      String kind,
      String subject,
      long bytes) {
    static final Entry START = new Entry(0, Long.MIN_VALUE, 0, false, "", "", 0);

    static Entry of(ResultSet row) throws SQLException {
      return new Entry(
          row.getLong(1),
          row.getLong(2),
          row.getLong(3),
          row.getBoolean(4),
          row.getString(5),
          row.getString(6),
          row.getLong(7));
    }
  }

  private final long retentionMillis;
  private final long bytesMax;

  /** Each selection has looked at the rows up to here. */
  private final Map<Selection, Entry> done = new HashMap<>();

  // The bytes of each tenant's rows up to a rowid, and those of its verdicts among them.
  private UsageCounts all = new UsageCounts();
  private UsageCounts verdicts = new UsageCounts();
  private long countedRowid;

  private long rewoundMillis;
  private long serviceBytes;
  private long countedAtBytes;
  private boolean isCutting;
  private long fullMillis;
  private long shrunkMillis = -TimeUnit.DAYS.toMillis(1);
  private volatile @Nullable String cutTenant;
  private volatile @Nullable String shrinkFailure;

  /** Takes the age at which a row goes, and the size of the database at which the oldest go. */
  public HistoryPruner(Duration retention, long bytesMax) {
    this.retentionMillis = retention.toMillis();
    this.bytesMax = bytesMax;
  }

  /** Returns how many bytes may be written before the next step. */
  long bytesBetweenSteps() {
    return bytesMax / 8;
  }

  /** Says so for a day after the size has cut the history short, or shrinking has failed. */
  public List<String> problems() {
    String tenant = cutTenant;
    List<String> problems = new ArrayList<>(Stream.ofNullable(shrinkFailure).toList());
    if (tenant != null) {
      problems.add(
          "this node drops the oldest history of "
              + (tenant.equals(OTHERS) ? "all tenants" : StorageQuota.nameOf(tenant))
              + " early; raise history.megabytes-max, or lower history.retention");
    }
    return problems;
  }

  /** Returns the next deletion, or {@link #GO_ON}, or null if nothing is due. */
  Database.@Nullable Work<RetentionWatermarks> plan(Connection connection, long runningMillis)
      throws SQLException {
    cutTenant = runningMillis - fullMillis < TimeUnit.DAYS.toMillis(1) ? cutTenant : null;
    if (runningMillis - rewoundMillis >= TimeUnit.DAYS.toMillis(1)) {
      rewoundMillis = runningMillis;
      rewind();
    }
    Step step = new Step();
    boolean wasCutting = isCutting;
    isCutting = false;
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      for (Part part : List.of(Part.VERDICTS, Part.RUNS_AND_ALERTS)) {
        step.take(
            connection, new Selection(null, part), runningMillis - retentionMillis, bytesMax / 32);
      }
      long bytes = historyBytes(sql) - step.bytes;
      if (step.hasMore || bytes <= bytesMax - bytesMax / 8) {
        return step.work();
      }
      int newRows = countMore(sql);
      step.hasMore = newRows == ROWS_PER_READ;
      step.rowsLeft += wasCutting ? 2 * newRows : 0;
      long excess = bytes + Math.max(0, bytesMax / 8 - verdicts.total()) - bytesMax;
      // The size of the other tables is a guess. Its error must not cost all of the history.
      excess = Math.min(excess, all.total() - bytesMax / 2);
      if (excess > 0 && !step.hasMore) {
        isCutting = true;
        fullMillis = runningMillis;
        cutLargest(connection, step, excess);
      }
      return step.work();
    }
  }

  private void rewind() {
    done.clear();
    all = new UsageCounts();
    verdicts = new UsageCounts();
    countedRowid = 0;
  }

  private long historyBytes(PreparedStatements sql) throws SQLException {
    long bytes = pageBytes(sql, "page_count") - pageBytes(sql, "freelist_count");
    // Counting reads the whole table, so it waits until the file has changed by much.
    if (bytes > bytesMax - bytesMax / 8 && Math.abs(bytes - countedAtBytes) > bytesMax / 16) {
      countedAtBytes = bytes;
      serviceBytes = number(sql, SERVICE_BYTES) + number(sql, SqliteDisk.FACT_BYTES);
    }
    return bytes - serviceBytes;
  }

  /** Counts some of the rows that are new, and returns how many. */
  private int countMore(PreparedStatements sql) throws SQLException {
    String query = "SELECT " + COLUMNS + " FROM history WHERE rowid > ? ORDER BY rowid LIMIT ?";
    List<Entry> rows = sql.list(Entry::of, query, countedRowid, ROWS_PER_READ);
    for (Entry row : rows) {
      countedRowid = row.rowid;
      count(row, 1);
    }
    return rows.size();
  }

  private void count(Entry row, int sign) {
    String tenant = tenantOf(row);
    all.add(tenant, sign * row.bytes);
    verdicts.add(tenant, row.isVerdict ? sign * row.bytes : 0);
  }

  private String tenantOf(Entry row) {
    String tenant = ClientIds.tenant(row.subject);
    boolean isOwn = row.kind.equals("node") || row.kind.equals(HistoryReader.UPTIME);
    return isOwn || (all.of(tenant) == 0 && all.holders() >= TENANTS_MAX) ? OTHERS : tenant;
  }

  /**
   * Near the limit, a step takes from one part only. Further behind it goes on to the next parts,
   * because a flood may refill the first one with a few rows before each step.
   */
  private void cutLargest(Connection connection, Step step, long excess) throws SQLException {
    String tenant = all.largest();
    cutTenant = tenant;
    long before = step.bytes;
    long goal = before + Math.max(1, Math.min(excess - bytesMax / 8, all.of(tenant) / 2));
    long surplus = verdicts.total() - bytesMax / 8;
    if (surplus >= 0 && verdicts.of(tenant) > all.of(tenant) / 16) {
      long wanted = Math.max(bytesMax / 32, Math.min(surplus, goal - before));
      step.take(connection, new Selection(tenant, Part.VERDICTS), Long.MAX_VALUE, wanted);
    }
    List<Part> parts = new ArrayList<>(List.of(Part.values()));
    // Verdicts within their eighth make no room for other rows.
    long surplusLeft = surplus - (step.bytes - before);
    parts.sort(Comparator.comparing(part -> part.isVerdict && surplusLeft < 0));
    for (Part part : parts) {
      if (step.bytes < goal && !step.hasMore) {
        long wanted = Math.max(bytesMax / 32, goal - step.bytes);
        step.take(connection, new Selection(tenant, part), Long.MAX_VALUE, wanted);
      }
    }
    if (step.bytes == before && !step.hasMore) {
      // Its count was wrong, as after a deletion that the disk has refused.
      rewind();
      step.ends.clear();
    }
    step.hasMore = true;
  }

  /** The rows that one transaction deletes. */
  private final class Step {
    final Map<Selection, Entry> ends = new HashMap<>();
    final Map<Long, Selection> rows = new HashMap<>();
    int rowsLeft = ROWS_PER_CUT;
    long bytes;

    /** Whether it must look at no more rows, so that another step is due. */
    boolean hasMore;

    /** Adds the next rows of a selection, until they make up these bytes. */
    void take(Connection connection, Selection wanted, long bornBeforeMillis, long wantedBytes)
        throws SQLException {
      Entry last = ends.getOrDefault(wanted, done.getOrDefault(wanted, Entry.START));
      String query =
          """
          SELECT %s FROM history INDEXED BY history_by_age
          WHERE is_verdict = %s AND (born_ms, rowid) > (%s, %s) AND born_ms < %s
          ORDER BY born_ms, rowid LIMIT %s\
          """
              .formatted(
                  COLUMNS,
                  wanted.isVerdict,
                  last.bornMillis,
                  last.rowid,
                  bornBeforeMillis,
                  ROWS_PER_READ);
      int read = 0;
      try (PreparedStatement statement = connection.prepareStatement(query);
          ResultSet found = statement.executeQuery();
          PreparedStatements sql = new PreparedStatements(connection)) {
        for (long goal = bytes + wantedBytes;
            rowsLeft > 0 && bytes < goal && found.next();
            read++) {
          last = Entry.of(found);
          if (isSelected(last, wanted) && !rows.containsKey(last.rowid)) {
            rowsLeft--;
            if (!wanted.keepsCurrent || number(sql, IS_CURRENT, last.rowid) == 0) {
              rows.put(last.rowid, wanted);
              bytes += last.bytes;
            }
          }
        }
      }
      ends.put(wanted, last);
      hasMore |= read == ROWS_PER_READ || rowsLeft == 0;
    }

    Database.@Nullable Work<RetentionWatermarks> work() {
      if (rows.isEmpty()) {
        done.putAll(ends);
        return hasMore ? GO_ON : null;
      }
      Map<Selection, List<Long>> bySelection = new HashMap<>();
      rows.forEach(
          (rowid, it) -> bySelection.computeIfAbsent(it, first -> new ArrayList<>()).add(rowid));
      return writable -> {
        for (var own : bySelection.entrySet()) {
          delete(writable, own.getValue(), own.getKey().tenant);
        }
        done.putAll(ends);
        return keptSince(writable);
      };
    }
  }

  private boolean isSelected(Entry row, Selection wanted) {
    return wanted.tenant == null
        || (wanted.tenant.equals(tenantOf(row))
            && row.kind.equals(HistoryReader.CHANGE) == wanted.isChanges);
  }

  private void delete(Connection connection, List<Long> rowids, @Nullable String tenant)
      throws SQLException {
    long untilMillis = 0;
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      for (Entry row : sql.list(Entry::of, DELETION, rowids.toString())) {
        count(row, row.rowid <= countedRowid ? -1 : 0);
        untilMillis = Math.max(untilMillis, row.atMillis);
      }
      // SQLite gives the highest rowids away again.
      countedRowid = Math.min(countedRowid, number(sql, "SELECT max(rowid) FROM history"));
    }
    // A row from a node whose clock was far ahead must not make the future look pruned.
    long millis = Math.min(untilMillis, System.currentTimeMillis());
    advance(
        connection,
        tenant == null || tenant.equals(OTHERS)
            ? new RetentionWatermarks(millis, Map.of())
            : new RetentionWatermarks(0, Map.of(tenant, millis)));
  }

  /** Notes that more has been pruned. */
  static boolean advance(Connection connection, RetentionWatermarks later) throws SQLException {
    String orLater = " ON CONFLICT DO UPDATE SET until_at = max(until_at, excluded.until_at)";
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      sql.update("INSERT INTO pruned VALUES (1, ?)" + orLater, later.allMillis());
      for (var own : later.byTenant().entrySet()) {
        sql.update(
            "INSERT INTO pruned_tenants VALUES (?, ?)" + orLater, own.getKey(), own.getValue());
      }
      sql.update("DELETE FROM pruned_tenants WHERE until_at <= ?", later.allMillis());
    }
    return true;
  }

  static RetentionWatermarks keptSince(Connection connection) throws SQLException {
    Map<String, Long> byTenant = new HashMap<>();
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      sql.list(
              row -> Map.entry(row.getString(1), row.getLong(2)),
              "SELECT tenant, until_at FROM pruned_tenants")
          .forEach(it -> byTenant.put(it.getKey(), it.getValue()));
      return new RetentionWatermarks(number(sql, "SELECT max(until_at) FROM pruned"), byTenant);
    }
  }

  /**
   * Gives the file's free pages back if they exceed the limit by far, as after that was lowered.
   * This copies all that is left, so it happens once a day at most. Call it while no deletion is
   * due.
   */
  boolean shrink(Connection connection, long runningMillis) throws SQLException {
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      long fileBytes = pageBytes(sql, "page_count");
      if (fileBytes < bytesMax + bytesMax / 2
          || pageBytes(sql, "freelist_count") < fileBytes / 4
          || runningMillis - shrunkMillis < TimeUnit.DAYS.toMillis(1)) {
        return false;
      }
    }
    shrunkMillis = runningMillis;
    // The rows may get other rowids.
    rewind();
    try (PreparedStatements sql = new PreparedStatements(connection)) {
      // The copy would go to the temporary directory, which is small in a container.
      String file = sql.list(row -> row.getString("file"), "PRAGMA database_list").get(0);
      String directory = file.isEmpty() ? "" : String.valueOf(Path.of(file).getParent());
      DatabaseFile.execute(
          connection,
          "PRAGMA temp_store_directory = '%s'; VACUUM; PRAGMA wal_checkpoint(TRUNCATE)"
              .formatted(directory.replace("'", "''")));
      shrinkFailure = null;
    } catch (SQLException e) {
      shrinkFailure = "this node cannot shrink its database: " + e.getMessage();
    } finally {
      DatabaseFile.execute(connection, "PRAGMA temp_store_directory = ''");
    }
    return true;
  }

  private static long pageBytes(PreparedStatements sql, String pragma) throws SQLException {
    return number(sql, "PRAGMA " + pragma) * number(sql, "PRAGMA page_size");
  }

  static long number(PreparedStatements sql, String query, Object... values) throws SQLException {
    return sql.list(row -> row.getLong(1), query, values).stream().findFirst().orElse(0L);
  }
}
