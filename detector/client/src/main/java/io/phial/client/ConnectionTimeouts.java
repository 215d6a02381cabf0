package io.phial.client;

import io.phial.protocol.ProtocolTimes;

/** Computes connect and ack timeouts for TCP. Not thread-safe. */
final class ConnectionTimeouts {
  // A disconnected client is soon declared DEAD, so the first round uses a short timeout. If all
  // nodes fail, a longer timeout allows for slow networks.
  private static final long CONNECT_NANOS_MIN = 1_000_000_000L;

  // A single address may be a load balancer that still sends some connections to a dead node. TCP's
  // own retries go to the same node. With one of three dead, 1 client in 59,000 fails ten times.
  private static final int QUICK_ATTEMPTS = 10;
  private static final long QUICK_NANOS_MIN = 250_000_000L;
  private static final long QUICK_STEP_NANOS = 50_000_000L;

  // The minimum TCP retransmission timeout. A lost segment delays all acks behind it.
  private static final long SEGMENT_REPEATED_NANOS = 200_000_000L;

  // A node that hangs and one that waits for a takeover look alike. So five attempts must fit.
  private static final long DURABLE_REPORT_NANOS = ProtocolTimes.DURABLE_REPORT_NANOS / 5;

  private final RoundTripEstimator roundTrip = new RoundTripEstimator();
  private final boolean hasOneAddress;
  private long askedNanos;
  private boolean connecting;
  private boolean hasConnected;

  ConnectionTimeouts(int addresses) {
    hasOneAddress = addresses == 1;
  }

  /** Whether the socket is not connected, and trying again is better than waiting. */
  boolean retriesQuickly(int failed) {
    return hasOneAddress && hasConnected && connecting && failed < QUICK_ATTEMPTS;
  }

  /**
   * Records the start of a connection attempt and returns its timeout.
   *
   * @param failed the number of consecutive failed attempts
   * @param nodes the number of known nodes
   */
  long connectNanos(int failed, int nodes, long nowNanos) {
    askedNanos = nowNanos;
    connecting = true;
    if (retriesQuickly(failed)) {
      return Math.max(QUICK_NANOS_MIN + failed * QUICK_STEP_NANOS, roundTrip.timeoutNanos());
    }
    return failed > nodes
        ? RoundTripEstimator.TIMEOUT_NANOS_MAX
        : Math.max(CONNECT_NANOS_MIN, roundTrip.timeoutNanos());
  }

  /** Only the first call of an attempt counts, because a handshake is more than a round trip. */
  void connected(long nowNanos) {
    if (connecting) {
      connecting = false;
      hasConnected = true;
      roundTrip.took(nowNanos - askedNanos);
    }
  }

  /** Records that the socket has connected, and returns the timeout for the handshake. */
  long handshakeNanos(long nowNanos) {
    connected(nowNanos);
    return RoundTripEstimator.TIMEOUT_NANOS_MAX;
  }

  void answered(long roundTripNanos) {
    roundTrip.took(roundTripNanos);
  }

  /** Returns the ack timeout: {@code usualNanos}, or more on a slow network. */
  long answerNanos(long usualNanos) {
    return Math.max(usualNanos, roundTrip.timeoutNanos() + SEGMENT_REPEATED_NANOS);
  }

  /** How long a durable report may wait for its confirmation at one node. */
  long durableReportNanos() {
    return answerNanos(DURABLE_REPORT_NANOS);
  }

  /** How long a beat may wait for its answer before its connection counts as broken. */
  long brokenNanos(long intervalNanos) {
    long intervals = ProtocolTimes.failoverNanos(intervalNanos);
    return answerNanos(Math.max(ProtocolTimes.FAILOVER_NANOS_MIN, intervals));
  }
}
