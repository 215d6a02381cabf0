package io.phial.client;

import io.phial.client.DurableReport.Kind;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProtocolTimes;
import java.util.random.RandomGenerator;

/**
 * The client side of a protocol, as a state machine. Its inputs are received data, wake-ups and the
 * time. Its outputs go to its actions and listener. Not thread-safe.
 */
abstract sealed class ClientProtocol permits UdpProtocol, TcpProtocol, HttpProtocol {
  final ProtocolOptions options;
  final RandomGenerator random;
  final ConnectionStatusTracker tracker;
  final DurableReportRetries durableReports;
  final BeatSchedule schedule;
  final CheckResultsSchedule results = new CheckResultsSchedule();
  private CheckResults failedResults = HealthCheckState.UNCHECKED.results();
  String payload;

  ClientProtocol(
      ProtocolOptions options, ConnectionStatusListener listener, RandomGenerator random) {
    this.options = options;
    this.random = random;
    payload = options.payload();
    tracker = new ConnectionStatusTracker(options.nodes(), listener);
    durableReports = new DurableReportRetries(tracker, this::onDurableReport);
    schedule = new BeatSchedule(options.intervalNanos());
  }

  /** Sends the pending durable report, or the beat that follows the end of one. */
  abstract void onDurableReport(long nowNanos);

  /** Starts registration. */
  abstract void start(long nowNanos);

  /** True if the program has asked for a manual beat within the last interval. */
  boolean hasRecentBeat(long nowNanos) {
    return false;
  }

  /** Runs any work that is due. Early calls are harmless. */
  abstract void onWake(long nowNanos);

  /** Switches between foreground and background, and adjusts the interval. */
  abstract void background(boolean value, long nowNanos);

  /**
   * Repeats a durable report until the cluster confirms it, or {@link DurableReportRetries} gives
   * up.
   */
  final void state(DurableReport durableReport, long nowNanos) {
    durableReports.add(durableReport, nowNanos);
  }

  /** Takes a result of the health check. The first one may come before {@link #start}. */
  void onHealth(HealthCheckState health, long nowNanos) {
    results.onCheck(health.results());
    failedResults = health.isFailed() ? health.results() : failedResults;
    durableReports.onHealth(health, nowNanos);
    sendResultsIfDue(nowNanos);
  }

  /** Sends the results of the checks, unless the client may not beat either. */
  abstract void sendResultsIfDue(long nowNanos);

  /**
   * True if the results must precede the pending durable report, because they say when it began.
   */
  final boolean isFailureOfChecks() {
    return durableReports.isFailure() && !durableReports.isFailedCheck() && results.hasFailure();
  }

  /** A pass must not overtake the failure before it, or that would begin a second outage. */
  final CheckResults takeResults() {
    return durableReports.is(Kind.UNHEALTHY) && results.isPast(failedResults)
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
    throw new IllegalStateException("manual heartbeats require TCP");
  }

  /**
   * Tries to send a goodbye. {@link #isDone} becomes true within {@link
   * ProtocolTimes#DURABLE_REPORT_NANOS}.
   */
  final void goodbye(long nowNanos) {
    state(DurableReport.of(DurableReport.Kind.GOODBYE, ""), nowNanos);
  }

  /** True when the client has stopped. */
  final boolean isDone() {
    return durableReports.isDone();
  }

  final ConnectionStatus status() {
    return tracker.status(schedule.intervalNanos());
  }
}
