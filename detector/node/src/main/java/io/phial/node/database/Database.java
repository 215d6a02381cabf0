package io.phial.node.database;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.Nanos;
import io.phial.node.config.StartException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database in {@code node.data-dir}. One thread of its own does all work on it, in order, so a
 * disk that hangs holds up nothing else. Each table has at most one write waiting for that thread.
 * Without a directory, the database is in memory. Thread-safe; no method blocks.
 */
public final class Database {
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);
  private static final long HANG_NANOS = 10 * Nanos.SECOND;
  private static final long LOSS_SHOWN_HOURS = 24;
  private static final long CLOSE_SECONDS_MAX = 2;

  /** SQL statements that run on the database's thread. */
  @FunctionalInterface
  interface Work<T> {
    T run(Connection connection) throws SQLException;
  }

  private final Vertx vertx;
  private final @Nullable Path directory;
  private final WorkerExecutor thread;
  private final Counter failed;
  private final Counter lost;
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();
  private volatile @Nullable Long busySinceNanos;

  // Only the database's thread uses this.
  private @Nullable DatabaseFile file;

  /** Creates the database without opening it. An empty directory means memory. */
  public Database(Vertx vertx, String directory, MeterRegistry meters) {
    this.vertx = vertx;
    this.directory = directory.isEmpty() ? null : Path.of(directory);
    this.thread = vertx.createSharedWorkerExecutor("phial-disk", 1);
    this.failed = meters.counter("phial.disk.writes.failed");
    this.lost = meters.counter("phial.disk.rows.lost");
  }

  /** Returns whether anything that is written survives this process. */
  public boolean isOnDisk() {
    return directory != null;
  }

  /**
   * Opens or creates the database. Fails with a {@link StartException} if another process uses it,
   * or if another version has written it. A damaged one is kept aside and shown as a problem.
   */
  public Future<Void> open() {
    return run(() -> {
      try {
        file =
            directory == null
                ? DatabaseFile.inMemory()
                : DatabaseFile.open(directory, cause -> onLoss(cause, 0));
      } catch (IOException | SQLException e) {
        throw new StartException(
            "node.data-dir must be a directory that this user can create and write, or none: " + e,
            e);
      }
      return null;
    });
  }

  /** Runs a query, or returns the given value if nothing has ever been written. */
  <T> Future<T> read(Work<T> query, T ifEmpty) {
    return run(() -> opened().hasSchema() ? query.run(opened().connection()) : ifEmpty);
  }

  /**
   * Runs changes as one transaction, and completes when the disk has them. A failure is a problem
   * until the next write of the same subject succeeds.
   */
  Future<Void> write(String subject, Work<?> changes) {
    return run(() -> {
      try {
        opened().write(changes);
      } catch (SQLException | RuntimeException e) {
        onFailure(subject, e);
        throw e;
      }
      problems.remove(subject);
      return null;
    });
  }

  private DatabaseFile opened() throws SQLException {
    if (file == null) {
      throw new SQLException("the database is not open");
    }
    return file;
  }

  private <T> Future<T> run(Callable<T> work) {
    try {
      return submit(work);
    } catch (RejectedExecutionException stopped) {
      // Vert.x ends its workers before its timers.
      return Future.failedFuture(stopped);
    }
  }

  private <T> Future<T> submit(Callable<T> work) {
    return thread.executeBlocking(
        () -> {
          busySinceNanos = System.nanoTime();
          try {
            return work.call();
          } catch (SQLException e) {
            if (file != null && file.noteIfDamaged(e)) {
              problems.put("damage", "the database is damaged; restart this node to repair it");
            }
            throw e;
          } finally {
            busySinceNanos = null;
          }
        },
        /* ordered= */ false);
  }

  /** Shows that something cannot be written, until a write of that subject succeeds. */
  void onFailure(String subject, Exception cause) {
    failed.increment();
    String problem = "this node cannot write its " + subject + " to node.data-dir";
    if (problems.put(subject, problem + ", so a restart may lose recent changes") == null) {
      LOG.warn("{}: {}", problem, cause.toString());
    }
  }

  /** Shows for a day that saved state could not be restored, with the number of rows if known. */
  public void onLoss(String cause, int rows) {
    String loss = rows == 0 ? cause : cause + " (rows lost: " + rows + ")";
    String problem = "this node could not restore all its saved state at its start: " + loss;
    // A restore that waits for the view store reads the same rows again.
    if (problems.put(loss, problem) == null) {
      lost.increment(rows);
      LOG.warn(problem);
      vertx.setTimer(TimeUnit.HOURS.toMillis(LOSS_SHOWN_HOURS), timer -> problems.remove(loss));
    }
  }

  /** Returns what cannot be saved now or was lost at a recent start, one sentence each. */
  public List<String> problems() {
    List<String> all = new ArrayList<>(problems.values());
    Long sinceNanos = busySinceNanos;
    if (sinceNanos != null && System.nanoTime() - sinceNanos > HANG_NANOS) {
      all.add("node.data-dir does not answer, so a restart may lose recent changes");
    }
    return all;
  }

  /** Closes the database after the waiting work, so that another node can open it. Never fails. */
  public Future<?> close() {
    return run(
            () -> {
              if (file != null) {
                file.connection().close();
                file = null;
              }
              return true;
            })
        .timeout(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)
        .otherwiseEmpty();
  }
}
