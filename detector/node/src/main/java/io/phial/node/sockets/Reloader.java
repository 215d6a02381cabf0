package io.phial.node.sockets;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.file.FileSystem;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads keys or certificates periodically. If that fails, the old ones stay in use; each failure
 * is counted, and each new reason is logged. Reloads never overlap.
 */
public final class Reloader {
  private static final Logger LOG = LoggerFactory.getLogger(Reloader.class);

  private final Counter changed;
  private final Counter failed;
  private final String warning;
  private String trouble = "";

  /**
   * Registers the counters.
   *
   * @param warning what to log before the reason of a failure
   */
  public Reloader(MeterRegistry meters, String metric, String warning) {
    this.changed = meters.counter(metric, "result", "changed");
    this.failed = meters.counter(metric, "result", "failed");
    this.warning = warning;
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
        timer ->
            reload.get().andThen(this::count).onComplete(done -> start(vertx, period, reload)));
  }

  private void count(AsyncResult<Boolean> result) {
    String now = result.succeeded() ? "" : String.valueOf(result.cause().getMessage());
    if (result.failed()) {
      failed.increment();
    } else if (result.result()) {
      changed.increment();
    }
    if (result.failed() && !now.equals(trouble)) {
      LOG.warn("{}: {}", warning, now);
    }
    trouble = now;
  }

  /** Reads a file without blocking, unless it is too large. */
  public static Future<Buffer> read(Vertx vertx, String path, long bytesMax) {
    FileSystem files = vertx.fileSystem();
    return files
        .props(path)
        .compose(
            props ->
                props.size() > bytesMax
                    ? Future.failedFuture(path + " is larger than " + bytesMax + " bytes")
                    : files.readFile(path));
  }
}
