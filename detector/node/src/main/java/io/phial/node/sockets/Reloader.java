package io.phial.node.sockets;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.SavedText;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.file.FileSystem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads keys or certificates periodically. If that fails, the old ones stay in use; each failure
 * is counted, each new reason is logged, and the node has a problem until a reload succeeds.
 * Reloads never overlap.
 */
public final class Reloader {
  private static final Logger LOG = LoggerFactory.getLogger(Reloader.class);

  private final Counter changed;
  private final Counter failed;
  private final String setting;
  private String trouble = "";

  /**
   * Registers the counters.
   *
   * @param setting names the files in the log and in problems
   */
  public Reloader(MeterRegistry meters, String metric, String setting) {
    this.changed = meters.counter(metric, "result", "changed");
    this.failed = meters.counter(metric, "result", "failed");
    this.setting = setting;
  }

  /**
   * Starts reloading after one period.
   *
   * @param reload applies the files and says whether they had changed. Its failures must not quote
   *     them
   */
  public void start(Vertx vertx, Duration period, Supplier<Future<Boolean>> reload) {
    vertx.setTimer(
        period.toMillis(),
        timer -> {
          try {
            reload
                .get()
                .andThen(done -> count(vertx, done))
                .onComplete(done -> start(vertx, period, reload));
          } catch (RejectedExecutionException stopping) {
            // Vert.x closes its workers before its timers.
          }
        });
  }

  private void count(Vertx vertx, AsyncResult<Boolean> result) {
    String now = result.succeeded() ? "" : String.valueOf(result.cause().getMessage());
    if (result.failed()) {
      failed.increment();
    } else if (result.result()) {
      changed.increment();
    }
    String problem =
        result.failed()
            ? setting + " cannot be reloaded, so this node keeps what it loaded last"
            : "";
    if (result.failed() && !now.equals(trouble)) {
      LOG.warn("{}: {}", problem, now);
    }
    report(vertx, setting, problem);
    trouble = now;
  }

  /**
   * Replaces a source's problem. Thread-safe.
   *
   * @param problem empty for none. Anybody can read it, so it must name no path or URL
   */
  static void report(Vertx vertx, String source, String problem) {
    reported(vertx).put(source, problem);
  }

  /** Returns what is wrong with a node's keys and certificates, one sentence each. Thread-safe. */
  public static List<String> problems(Vertx vertx) {
    return reported(vertx).values().stream()
        .filter(text -> !text.isEmpty())
        .sorted()
        .distinct()
        .toList();
  }

  private static Map<String, String> reported(Vertx vertx) {
    return vertx.sharedData().getLocalMap(Reloader.class.getName());
  }

  /** Reads a file as {@link SavedText} without blocking, unless it is too large. */
  public static Future<String> read(Vertx vertx, String path, long bytesMax) {
    FileSystem files = vertx.fileSystem();
    return files
        .props(path)
        .compose(props ->
            props.size() > bytesMax
                ? Future.failedFuture(path + " is larger than " + bytesMax + " bytes")
                : files.readFile(path))
        .map(content -> SavedText.decode(content.getBytes()));
  }
}
