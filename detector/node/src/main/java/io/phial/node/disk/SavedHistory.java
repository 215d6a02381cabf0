package io.phial.node.disk;

import io.phial.core.memory.Row;
import io.phial.node.disk.Statements.Question;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions from the table {@code history}. They share one thread with the writes, so each
 * does bounded work, and a write waits for at most one large question. Thread-safe; no method
 * blocks. Times are Unix milliseconds, and results complete on any thread.
 */
public final class SavedHistory {
  /** The most clients whose verdicts one question may read. */
  public static final int CLIENTS_MAX = 10_000;

  /** The most verdicts that one question may read. */
  public static final int VERDICTS_MAX = 200_000;

  private static final int WAITING_MAX = 32;

  private static final String VERDICTS =
      "SELECT happened_at, clock, state FROM history INDEXED BY history_by_subject"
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
      Map<String, Subjects> kinds,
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

  /** A client got a verdict. The clock gives the order. */
  public record Step(long atMillis, long clock, String verdict) {}

  /** A question needs more rows than the limits allow. The message is for the caller. */
  public static final class TooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    TooLargeException(String message) {
      super(message, null, false, false);
    }
  }

  private final Database database;

  // This object's lock guards these two.
  private Future<?> lastQuestion = Future.succeededFuture();
  private int waiting;

  /** Creates a reader of a database. */
  public SavedHistory(Database database) {
    this.database = database;
  }

  /** Returns one page of rows. */
  public Future<Page> search(Search search) {
    return inTurn(
        () -> read(asked -> new HistorySearch(asked, search).run(), new Page(List.of(), null)));
  }

  /** Returns a subject's last few rows of a kind, newest first. It waits for no other question. */
  public Future<List<Row>> latest(String kind, String subject, int count) {
    String query =
        "SELECT * FROM history WHERE kind = ? AND subject = ?"
            + " ORDER BY happened_at DESC, clock DESC LIMIT ?";
    return read(asked -> asked.list(SavedMemory::row, query, kind, subject, count), List.of());
  }

  /** Returns the newest rows of a kind between two times, newest first. */
  public Future<List<Row>> between(String kind, long fromMillis, long toMillis, int countMax) {
    String query =
        "SELECT * FROM history WHERE kind = ? AND happened_at BETWEEN ? AND ?"
            + " ORDER BY happened_at DESC LIMIT ?";
    Question<List<Row>> rows =
        asked -> asked.list(SavedMemory::row, query, kind, fromMillis, toMillis, countMax);
    return inTurn(() -> read(rows, List.of()));
  }

  /**
   * Returns for each client the verdict that it had at one time, and those that it got until a
   * later one, in order. Fails with {@link TooLargeException} if they are too many.
   *
   * @param isPruned whether rows from before the first time may be missing
   */
  public Future<Map<String, List<Step>>> verdicts(
      Subjects clients, long fromMillis, long toMillis, boolean isPruned) {
    return inTurn(
        () -> read(asked -> verdicts(asked, clients, fromMillis, toMillis, isPruned), Map.of()));
  }

  private static Map<String, List<Step>> verdicts(
      Statements asked, Subjects clients, long fromMillis, long toMillis, boolean isPruned)
      throws SQLException {
    Set<String> ids = HistorySearch.subjects(asked, "client", clients, CLIENTS_MAX);
    if (ids.size() > CLIENTS_MAX) {
      throw new TooLargeException("choose a prefix with at most " + CLIENTS_MAX + " clients");
    }
    Statements.Reader<Step> step =
        row -> new Step(row.getLong(1), row.getLong(2), row.getString(3).intern());
    String lastBefore = VERDICTS + "happened_at < ? ORDER BY happened_at DESC, clock DESC LIMIT 1";
    String within = VERDICTS + "happened_at >= ? AND happened_at < ? LIMIT ?";
    Map<String, List<Step>> all = new TreeMap<>();
    int room = VERDICTS_MAX;
    for (String id : ids) {
      List<Step> steps = new ArrayList<>(asked.list(step, lastBefore, id, fromMillis));
      if (steps.isEmpty() && isPruned) {
        steps.addAll(pruned(asked, id));
      }
      steps.addAll(asked.list(step, within, id, fromMillis, toMillis, room + 1));
      room -= steps.size();
      if (room < 0) {
        throw new TooLargeException(
            "choose a time or a prefix with at most " + VERDICTS_MAX + " verdicts");
      }
      steps.sort(Comparator.comparingLong(Step::clock));
      if (!steps.isEmpty()) {
        all.put(id, steps);
      }
    }
    return all;
  }

  /** A client's oldest row names the verdict before it, whose own row may have been pruned. */
  private static List<Step> pruned(Statements asked, String id) throws SQLException {
    return asked.list(
        row -> new Step(0, Long.MIN_VALUE, row.getString(1)),
        "SELECT details ->> 'from' AS verdict FROM (SELECT details FROM history"
            + " WHERE kind = 'client' AND subject = ? ORDER BY happened_at, clock LIMIT 1)"
            + " WHERE json_valid(details) AND verdict <> 'UNKNOWN'",
        id);
  }

  private <T> Future<T> read(Question<T> question, T ifEmpty) {
    return database.read(Statements.of(question), ifEmpty);
  }

  private <T> Future<T> inTurn(Supplier<Future<T>> question) {
    Promise<T> answer = Promise.promise();
    Future<?> previous;
    synchronized (this) {
      if (waiting == WAITING_MAX) {
        return Future.failedFuture(new RejectedExecutionException("too many questions wait"));
      }
      waiting++;
      previous = lastQuestion;
      lastQuestion = answer.future();
    }
    previous.transform(done -> question.get()).andThen(done -> leave()).onComplete(answer);
    return answer.future();
  }

  private synchronized void leave() {
    waiting--;
  }
}
