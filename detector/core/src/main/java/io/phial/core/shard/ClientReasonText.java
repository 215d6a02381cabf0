package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.DurationText;
import io.phial.core.blind.BlindCause;

/** Builds the human-readable reasons for verdicts. */
final class ClientReasonText {
  /**
   * A client's measurements at one moment.
   *
   * @param silenceNanos time since its last beat
   * @param quietNanos remaining announced silence
   * @param intervalNanos the current interval
   * @param origin where the interval comes from
   * @param beatsMissed beats that were due but did not arrive
   * @param lossRate share of lost beats
   * @param phi suspicion
   * @param graceNanos the grace of a job or of a fixed timeout, otherwise 0
   */
  record Numbers(
      long silenceNanos,
      long quietNanos,
      long intervalNanos,
      Origin origin,
      long beatsMissed,
      double lossRate,
      double phi,
      long graceNanos) {}

  /** Where an interval comes from. */
  enum Origin {
    /** Declared by the client, or chosen for it. */
    AGREED("a "),
    /** Learned from the client's beats. */
    LEARNED("a learned "),
    /** A default, used until enough beats have arrived. */
    ASSUMED("an assumed ");

    private final String article;

    Origin(String article) {
      this.article = article;
    }
  }

  private ClientReasonText() {}

  static String silence(Numbers n) {
    return "silent for " + DurationText.rounded(n.silenceNanos) + " at " + tail(n);
  }

  static String ceiling(long nanos) {
    return "; decided by the ceiling of " + DurationText.rounded(nanos) + ", not by phi";
  }

  static String alive(Numbers n) {
    return "last heartbeat " + DurationText.rounded(n.silenceNanos) + " ago at " + tail(n);
  }

  static String quiet(Numbers n) {
    return "planned pause ends in "
        + DurationText.rounded(n.quietNanos)
        + "; then expected at "
        + article(n)
        + " interval";
  }

  static String registered(Numbers n) {
    return n.origin == Origin.AGREED
        ? "registered with " + article(n) + " interval"
        : "registered, interval to be learned from its heartbeats";
  }

  static String back(Numbers n, Verdict from, boolean restarted) {
    return (restarted ? "restarted after " : "heartbeats resumed after ")
        + DurationText.rounded(n.silenceNanos)
        + " of silence (was "
        + from
        + ") at "
        + article(n)
        + " interval";
  }

  static String heardAgain(Numbers n) {
    return "heartbeats resumed after a monitoring gap, at " + article(n) + " interval";
  }

  static String unheard(Numbers n) {
    return "last known heartbeat "
        + DurationText.rounded(n.silenceNanos)
        + " ago; expected at "
        + article(n)
        + " interval";
  }

  /** Returns the suffix for a verdict that blind time has moved. */
  static String blind(long nanos, BlindCause cause) {
    return "; its deadline moved by " + DurationText.rounded(nanos) + " because " + cause.text();
  }

  static String overdue() {
    return "its deadline has passed, but this node may have missed its heartbeats";
  }

  static String closedSince(Numbers n) {
    return "connection closed without a graceful shutdown; last heartbeat "
        + DurationText.rounded(n.silenceNanos)
        + " ago at "
        + tail(n);
  }

  static String closed(Numbers n) {
    return "connection closed without a graceful shutdown "
        + DurationText.rounded(n.silenceNanos)
        + " after its last heartbeat at "
        + tail(n);
  }

  static String notBack(Numbers n) {
    return "connection closed without a graceful shutdown and the client has not reconnected; silent for "
        + DurationText.rounded(n.silenceNanos)
        + " at "
        + tail(n);
  }

  static String offline(Numbers n) {
    return "connection closed: its broker reports it offline, and its last message is "
        + DurationText.rounded(n.silenceNanos)
        + " old";
  }

  static String brokerAway() {
    return "the MQTT broker is away, so the client's heartbeats cannot arrive";
  }

  static String mayBeElsewhere() {
    return "; a node that is out of reach may have that run";
  }

  static String neverCame() {
    return "is expected, but no heartbeat has arrived";
  }

  static String goodbye() {
    return "shut down gracefully";
  }

  static String gone(String how) {
    return "reported a failure" + (how.isEmpty() ? "" : ": " + how);
  }

  // A node cannot tell a peer's crash from a partition, so the text claims neither.
  static String maybePartitioned(boolean takenOver) {
    return "; no heartbeat received since "
        + (takenOver ? "the failover" : "a node became unreachable");
  }

  static String sentAway() {
    return "; it had to find another node, and may use one that is out of reach";
  }

  static String accessNodeLost(String node) {
    return "was connected to node " + node + ", which is gone or has sent it away";
  }

  static String takeover(String home) {
    return "taken over from node " + home + ", where it was ALIVE";
  }

  private static String tail(Numbers n) {
    if (n.graceNanos > 0) {
      return article(n) + " interval with a grace of " + DurationText.exact(n.graceNanos);
    }
    return article(n)
        + " interval: "
        + n.beatsMissed
        + (n.beatsMissed == 1
            ? " heartbeat missed, earlier loss "
            : " heartbeats missed, earlier loss ")
        + number(n.lossRate * 100)
        + " %, phi "
        + number(n.phi);
  }

  private static String article(Numbers n) {
    return n.origin.article + DurationText.rounded(n.intervalNanos);
  }

  private static String number(double value) {
    // String.format takes microseconds, and a flood of verdicts needs this twice for each.
    long tenths = Math.round(value * 10);
    return tenths / 10 + "." + tenths % 10;
  }
}
