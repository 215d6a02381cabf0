package io.phial.client;

import io.phial.client.Statement.Kind;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProtocolTimes;
import java.util.random.RandomGenerator;

/**
 * The client side of a protocol, as a state machine. Its inputs are received data, wake-ups and the
 * time. Its outputs go to its actions and listener. Not thread-safe.
 */
abstract sealed class Beater permits UdpBeater, TcpBeater, HttpBeater {
  final BeaterOptions options;
  final RandomGenerator random;
  final ConnectionStatusTracker tally;
  final Statements statements;
  final BeatSchedule schedule;
  final ResultsSchedule results = new ResultsSchedule();
  private CheckResults failedResults = Health.UNCHECKED.results();
  String payload;

  Beater(BeaterOptions options, ConnectionStatusListener listener, RandomGenerator random) {
    this.options = options;
    this.random = random;
    payload = options.payload();
    tally = new ConnectionStatusTracker(options.nodes(), listener);
    statements = new Statements(tally, this::onStatement);
    schedule = new BeatSchedule(options.intervalNanos());
  }

  /** Sends the pending statement, or the beat that follows the end of one. */
  abstract void onStatement(long nowNanos);

  /** Starts registration. */
  abstract void start(long nowNanos);

  /** Runs any work that is due. Early calls are harmless. */
  abstract void onWake(long nowNanos);

  /** Switches between foreground and background, and adjusts the interval. */
  abstract void background(boolean value, long nowNanos);

  /** Repeats a statement until the cluster confirms it, or {@link Statements} gives up. */
  final void state(Statement statement, long nowNanos) {
    statements.add(statement, nowNanos);
  }

  /** Takes a result of the health check. The first one may come before {@link #start}. */
  void onHealth(Health health, long nowNanos) {
    results.onCheck(health.results());
    failedResults = health.isFailed() ? health.results() : failedResults;
    statements.onHealth(health, nowNanos);
    sendResultsIfDue(nowNanos);
  }

  /** Sends the results of the checks, unless the client may not beat either. */
  abstract void sendResultsIfDue(long nowNanos);

  /** True if the results must precede the pending statement, because they say when it began. */
  final boolean isFailureOfChecks() {
    return statements.isFailure() && !statements.isFailedCheck() && results.hasFailure();
  }

  /** A pass must not overtake the failure before it, or that would begin a second outage. */
  final CheckResults takeResults() {
    return statements.is(Kind.UNHEALTHY) && results.isPast(failedResults)
        ? failedResults
        : results.take();
  }

  /** Sets the payload of later beats. Empty sends none, so the cluster keeps the last one. */
  final void payload(String text) {
    payload = text;
  }

  /** Returns when {@link #onWake} is next due. */
  abstract long wakeAtNanos();

  /**
   * Sends a manual beat as soon as there is a connection.
   *
   * @param payload the new payload; empty to keep the previous one
   */
  void beat(String payload, long nowNanos) {
    throw new IllegalStateException("manual beats require TCP");
  }

  /**
   * Tries to send a goodbye. {@link #isDone} becomes true within {@link
   * ProtocolTimes#STATEMENT_NANOS}.
   */
  final void goodbye(long nowNanos) {
    state(Statement.of(Statement.Kind.GOODBYE, ""), nowNanos);
  }

  /** True when the client has stopped. */
  final boolean isDone() {
    return statements.isDone();
  }

  final ConnectionStatus status() {
    return tally.status(schedule.intervalNanos());
  }
}
