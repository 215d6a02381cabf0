package io.phial.node.database;

import io.phial.core.record.SavedChecks;
import io.phial.core.replication.Row;
import io.phial.node.database.PreparedStatements.Question;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs queries on the table {@code history}. They share one thread with the writes, so each does
 * bounded work, and a write waits for at most one large query. Thread-safe; no method blocks. Times
 * are Unix milliseconds, and results complete on any thread.
 */
public final class HistoryTable implements HistoryReader {
  /** The most clients whose verdicts one query may read. */
  public static final int CLIENTS_MAX = 10_000;

  /** The most verdicts that one query may read. */
  public static final int VERDICTS_MAX = 200_000;

  /** A row of failed checks counts as this many verdicts. */
  private static final int VERDICTS_PER_CHECKS = 16;

  /** A DEAD may date an outage back to before the suspicion and the blind time that precede it. */
  private static final int VERDICTS_AFTER = 3;

  private static final String FAILED_CHECKS =
      "SELECT * FROM history INDEXED BY history_by_subject WHERE kind = '"
          + CHECKS
          + "' AND subject = ? AND ";

  private static final String VERDICTS =
      "SELECT happened_at, clock, state, iif(json_valid(details), details ->> 'knownUntil', 0),"
          + " iif(json_valid(details), details ->> 'since', 0),"
          + " coalesce(iif(json_valid(details), details ->> 'from', NULL), ''),"
          + " iif(json_valid(details), details ->> 'broker', 0)"
          + " FROM history INDEXED BY history_by_subject"
          + " WHERE kind = 'client' AND subject = ? AND ";

  /** A place in the order of time. It means the same on every node. */
  public record Position(long atMillis, long clock, long stream) implements Comparable<Position> {
    private static final Comparator<Position> ORDER =
        Comparator.comparingLong(Position::atMillis)
            .thenComparingLong(Position::clock)
            .thenComparingLong(Position::stream);

    /** Returns the place between the rows of this millisecond and all earlier ones. */
    public static Position startOf(long millis) {
      return new Position(millis - 1, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    @Override
    public int compareTo(Position other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * Which rows to list.
   *
   * @param kinds the wanted subjects of each wanted kind
   * @param limit 1 or more
   */
  public record Search(
      Map<String, IdRanges> kinds,
      long fromMillis,
      Position before,
      int limit,
      String author,
      String state) {}

  /**
   * Rows, newest first.
   *
   * @param next where to go on, or null at the end. A short or empty page may have one too.
   */
  public record Page(List<Row> rows, @Nullable Position next) {}

  /** A query needs more rows than the limits allow. The message is for the caller. */
  public static final class TooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    TooLargeException(String message) {
      super(message, null, false, false);
    }
  }

  private final Database database;
  private final Supplier<RetentionWatermarks> keptSince;

  /** This object's lock guards it. The callers bound how many queries wait. */
  private Future<?> lastQuestion = Future.succeededFuture();

  /** Creates a reader of a database, given what says how far that has been pruned. */
  public HistoryTable(Database database, Supplier<RetentionWatermarks> keptSince) {
    this.database = database;
    this.keptSince = keptSince;
  }

  @Override
  public long keptSinceMillis(IdRanges ids) {
    return keptSince.get().millisOf(ids);
  }

  /** Returns one page of rows. */
  public Future<Page> search(Search search) {
    return inTurn(
        () -> read(asked -> new HistorySearch(asked, search).run(), new Page(List.of(), null)));
  }

  /** Runs a search to its end. Other queries and writes take their turns in between. */
  public Future<DeadClientSearch.Found> search(DeadClientSearch search) {
    return inTurn(() -> read(search::step, false))
        .compose(hasMore ->
            hasMore
                ? search(search)
                : inTurn(() -> read(search::finish, new DeadClientSearch.Found(0, List.of()))));
  }

  /** It waits for no other query. */
  @Override
  public Future<List<Row>> latest(String kind, String subject, int count) {
    String query =
        "SELECT * FROM history WHERE kind = ? AND subject = ?"
            + " ORDER BY happened_at DESC, clock DESC LIMIT ?";
    return read(asked -> asked.list(SqliteDisk::row, query, kind, subject, count), List.of());
  }

  /** It shares the turn of the next query, so that both wait for the same write. */
  @Override
  public Future<List<Row>> between(String kind, long fromMillis, long toMillis, int countMax) {
    String query =
        "SELECT * FROM history WHERE kind = ? AND happened_at BETWEEN ? AND ?"
            + " ORDER BY happened_at DESC LIMIT ?";
    Question<List<Row>> rows =
        asked -> asked.list(SqliteDisk::row, query, kind, fromMillis, toMillis, countMax);
    return lastQuestion().transform(done -> read(rows, List.of()));
  }

  /** Fails with {@link TooLargeException} if that is too much. */
  @Override
  public Future<Map<String, Timeline>> timelines(IdRanges clients, long fromMillis, long toMillis) {
    return inTurn(() -> read(asked -> timelines(asked, clients, fromMillis, toMillis), Map.of()));
  }

  private Map<String, Timeline> timelines(
      PreparedStatements asked, IdRanges clients, long fromMillis, long toMillis)
      throws SQLException {
    Set<String> ids = HistorySearch.subjects(asked, "client", clients, CLIENTS_MAX);
    if (ids.size() > CLIENTS_MAX) {
      throw new TooLargeException("choose a prefix with at most " + CLIENTS_MAX + " clients");
    }
    PreparedStatements.Reader<Step> step =
        row ->
            new Step(
                row.getLong(1),
                row.getLong(2),
                row.getString(3).intern(),
                row.getLong(4),
                row.getLong(5),
                row.getString(6).intern(),
                row.getBoolean(7));
    String lastBefore = VERDICTS + "happened_at < ? ORDER BY happened_at DESC, clock DESC LIMIT 1";
    String within = VERDICTS + "happened_at >= ? AND happened_at < ? LIMIT ?";
    String after = VERDICTS + "happened_at >= ? ORDER BY happened_at LIMIT " + VERDICTS_AFTER;
    Map<String, Timeline> all = new TreeMap<>();
    int room = VERDICTS_MAX;
    boolean isPruned = keptSinceMillis(clients) > 0;
    for (String id : ids) {
      List<Step> steps = new ArrayList<>(asked.list(step, lastBefore, id, fromMillis));
      if (steps.isEmpty() && isPruned) {
        steps.addAll(pruned(asked, id));
      }
      steps.addAll(asked.list(step, within, id, fromMillis, toMillis, room + 1));
      List<Row> failed =
          failedChecks(asked, id, fromMillis, toMillis, room / VERDICTS_PER_CHECKS + 1);
      room -= steps.size() + VERDICTS_PER_CHECKS * failed.size();
      if (room < 0) {
        throw new TooLargeException(
            "choose a time or a prefix with at most " + VERDICTS_MAX + " verdicts");
      }
      steps.addAll(asked.list(step, after, id, toMillis));
      all.put(id, new Timeline(steps, failed, ServicesTable.checksOf(asked, id)));
    }
    return all;
  }

  private static List<Row> failedChecks(
      PreparedStatements asked, String id, long fromMillis, long toMillis, int countMax)
      throws SQLException {
    String lastBefore = FAILED_CHECKS + "happened_at < ? ORDER BY happened_at DESC LIMIT 1";
    String within = FAILED_CHECKS + "happened_at >= ? AND happened_at < ? LIMIT ?";
    long lastMillis = toMillis + SavedChecks.UNFLUSHED_MILLIS_MAX;
    List<Row> rows = new ArrayList<>(asked.list(SqliteDisk::row, lastBefore, id, fromMillis));
    rows.addAll(asked.list(SqliteDisk::row, within, id, fromMillis, lastMillis, countMax));
    return rows;
  }

  /** A client's oldest row names the verdict before it, whose own row may have been pruned. */
  private static List<Step> pruned(PreparedStatements asked, String id) throws SQLException {
    return asked.list(
        row -> new Step(0, Long.MIN_VALUE, row.getString(1), 0, 0, "", false),
        "SELECT details ->> 'from' AS verdict FROM (SELECT details FROM history"
            + " WHERE kind = 'client' AND subject = ? ORDER BY happened_at, clock LIMIT 1)"
            + " WHERE json_valid(details) AND verdict <> 'UNKNOWN'",
        id);
  }

  private <T> Future<T> read(Question<T> question, T ifEmpty) {
    return database.read(PreparedStatements.of(question), ifEmpty);
  }

  private synchronized Future<?> lastQuestion() {
    return lastQuestion;
  }

  private <T> Future<T> inTurn(Supplier<Future<T>> question) {
    Promise<T> answer = Promise.promise();
    Future<?> previous;
    synchronized (this) {
      previous = lastQuestion;
      lastQuestion = answer.future();
    }
    previous.transform(done -> question.get()).onComplete(answer);
    return answer.future();
  }
}
