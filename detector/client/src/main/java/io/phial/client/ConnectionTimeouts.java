package io.phial.client;

/** How long a client waits for a connection, and for the answers over it. Not thread-safe. */
final class ConnectionTimeouts {
  // A client without a connection is soon held DEAD: so the nodes are asked quickly at first, and
  // with patience for slow ways when none of them was there.
  private static final long CONNECT_NANOS_MIN = 1_000_000_000L;
  private static final long CONNECT_NANOS_MAX = RoundTripEstimator.PATIENCE_NANOS_MAX;

  // No system repeats a lost segment sooner, and all answers behind it are as late.
  private static final long SEGMENT_REPEATED_NANOS = 200_000_000L;

  // TCP repeats what was lost after 200 ms at the earliest, then after twice as long each time
  // (RFC 6298). What was not answered by then is not late, but the connection is broken.
  private static final long BROKEN_NANOS_MIN = 500_000_000L;
  private static final long BROKEN_NANOS_MAX = 5_000_000_000L;

  private final RoundTripEstimator roundTrip = new RoundTripEstimator();
  private long askedNanos;

  /**
   * A connection is asked for; returns how long to wait for it.
   *
   * @param failed attempts in a row before this one
   * @param nodes that there are
   */
  long connectNanos(int failed, int nodes, long nowNanos) {
    askedNanos = nowNanos;
    return failed > nodes
        ? CONNECT_NANOS_MAX
        : Math.max(CONNECT_NANOS_MIN, roundTrip.patienceNanos());
  }

  void connected(long nowNanos) {
    roundTrip.took(nowNanos - askedNanos);
  }

  void answered(long roundTripNanos) {
    roundTrip.took(roundTripNanos);
  }

  /** How long to wait for an answer where a quick way deserves so much. */
  long answerNanos(long usualNanos) {
    return Math.max(usualNanos, roundTrip.patienceNanos() + SEGMENT_REPEATED_NANOS);
  }

  /** How long a beat may wait for its answer before its connection counts as broken. */
  long brokenNanos(long intervalNanos) {
    long intervals = Math.min(BROKEN_NANOS_MAX, intervalNanos + intervalNanos / 2);
    return answerNanos(Math.max(BROKEN_NANOS_MIN, intervals));
  }
}
