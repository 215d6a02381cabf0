package io.phial.client;

import io.phial.client.DurableReport.Kind;
import io.phial.common.Bounds;
import io.phial.protocol.LineParser;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One run of a job, from {@link Phial.Builder#startRun}. It sends no beats, only its start and its
 * end. End it once, with {@link #end(int)} or {@link #fail}; both block for up to 12 s.
 * Thread-safe.
 */
public final class JobRun {
  /** How long the end waits for the start, without which the run has no duration. */
  private static final long START_MILLIS_MAX = 2_000;

  private final Supplier<Phial> connections;
  private final String schedule;
  private final DurableReport start;
  private final Phial starter;

  /** {@code schedule} has the parameters that each report repeats, each ending in {@code &}. */
  JobRun(Supplier<Phial> connections, String schedule) {
    this.connections = connections;
    this.schedule = schedule;
    this.start = DurableReport.of(Kind.RUN_START, schedule + "run=start");
    this.starter = connections.get();
  }

  JobRun begin() {
    starter.submit(start);
    return this;
  }

  /**
   * Reports the end of the run.
   *
   * @param exitCode 0 for a success, 1 to 255 for a failure
   * @return true if the cluster confirmed the report
   */
  public boolean end(int exitCode) {
    return end(exitCode, "");
  }

  /**
   * As {@link #end(int)}, with the run's log. The cluster keeps its last 1,024 bytes. The log is
   * sent only if the nodes were given as URLs.
   */
  public boolean end(int exitCode, String log) {
    Bounds.check(exitCode >= 0 && exitCode <= 255, "exitCode", "0 to 255", exitCode);
    return report("exit=" + exitCode, log);
  }

  /** As {@link #end(int)} for a failure, with a reason that is truncated to 100 characters. */
  public boolean fail(String how) {
    return report(parameter("failure", LineParser.reason(how)), "");
  }

  private boolean report(String outcome, String log) {
    // Work that was interrupted often sets the flag again before it throws.
    boolean interrupted = Thread.interrupted();
    start
        .confirmed()
        .copy()
        .completeOnTimeout(false, START_MILLIS_MAX, TimeUnit.MILLISECONDS)
        .join();
    starter.abandon();
    boolean confirmed =
        connections.get().state(DurableReport.of(Kind.RUN_END, schedule + outcome).withLog(log));
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return confirmed;
  }

  /** Encodes a parameter of a query. */
  static String parameter(String name, String value) {
    // A query may contain slashes and commas, and schedules are full of them.
    return name
        + "="
        + URLEncoder.encode(value.replace('\t', ' '), StandardCharsets.UTF_8)
            .replace("%2F", "/")
            .replace("%2C", ",");
  }
}
