package io.phial.client;

import io.phial.protocol.CheckResults;
import java.time.Duration;

/**
 * The state of a program's health check, from its results so far. Immutable.
 *
 * @param results those since the first pass, because a slow start says nothing about later checks
 * @param failuresMax how many failures in a row make the client DEAD
 * @param startFailures how many checks have failed, as long as none has passed
 * @param why the reason for the cluster; empty while the check passes
 */
record HealthCheckState(CheckResults results, int failuresMax, int startFailures, String why) {
  /** The state of a client without a check. */
  static final HealthCheckState UNCHECKED = starting(Duration.ofSeconds(1), 1).after("");

  private static final int START_FAILURES_MAX = 60;
  private static final String NEVER_CAME_UP = "never came up";

  static HealthCheckState starting(Duration period, int failuresMax) {
    return new HealthCheckState(
        CheckResults.none((int) period.toMillis()), failuresMax, 0, NEVER_CAME_UP);
  }

  /** Returns the state after another check, which has passed if the problem is empty. */
  HealthCheckState after(String problem) {
    if (!hasPassed() && !problem.isEmpty()) {
      int count = Math.min(startFailures + 1, START_FAILURES_MAX);
      return new HealthCheckState(results, failuresMax, count, NEVER_CAME_UP + ": " + problem);
    }
    CheckResults next = results.after(problem);
    return new HealthCheckState(next, failuresMax, 0, problem.isEmpty() ? "" : next.describe());
  }

  /** Dates a failure from this many checks ago, if it makes the client DEAD. */
  HealthCheckState failingFor(long checks) {
    long count = Math.min(Math.min(checks, results.count() - 1), Long.SIZE - 1);
    if (!hasPassed() || !isFailed() || count <= results.failuresInARow()) {
      return this;
    }
    long failed = results.failed() | ((1L << count) - 1);
    var dated = new CheckResults(results.count(), failed, results.periodMillis(), results.cause());
    return new HealthCheckState(dated, failuresMax, 0, dated.describe());
  }

  boolean hasPassed() {
    return results.count() > 0;
  }

  /** True if the latest check has passed. */
  boolean isPassing() {
    return why.isEmpty();
  }

  /** True if the client reports a failure. */
  boolean isFailed() {
    return startFailures == START_FAILURES_MAX || results.failuresInARow() >= failuresMax;
  }

  /**
   * True if the client beats, and may say goodbye. A few failed checks change neither: phi would
   * take missing beats for a bad network, and such checks are usual during an orderly shutdown.
   */
  boolean isUp() {
    return hasPassed() && !isFailed();
  }
}
