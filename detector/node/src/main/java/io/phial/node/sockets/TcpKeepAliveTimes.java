package io.phial.node.sockets;

/**
 * The TCP timeouts for a client with a profile. Probes wake sleeping devices, so they start only
 * after the profile's longest interval, and a punctual client never gets one. The other timeouts
 * scale in proportion.
 *
 * @param idleSeconds idle time before the first probe
 * @param intervalSeconds time between probes
 * @param userTimeoutMillis timeout for unacknowledged data
 */
record TcpKeepAliveTimes(int idleSeconds, int intervalSeconds, int userTimeoutMillis) {
  /** Lets connections survive an outage of up to a minute, however short their interval. */
  static final int IDLE_SECONDS_MIN = 60;

  /** Limits how long dead connections count against the connection limit. */
  static final int IDLE_SECONDS_MAX = 7_200;

  /** The timeouts that apply until the client's profile is known. */
  static final TcpKeepAliveTimes INITIAL = new TcpKeepAliveTimes(300, 30, 420_000);

  /** Scales the initial times to the longest interval of a profile. */
  static TcpKeepAliveTimes of(long longestNanos) {
    long idle =
        Math.max(IDLE_SECONDS_MIN, Math.min(IDLE_SECONDS_MAX, longestNanos / 1_000_000_000));
    double scale = (double) idle / INITIAL.idleSeconds;
    return new TcpKeepAliveTimes(
        (int) idle,
        (int) Math.round(INITIAL.intervalSeconds * scale),
        (int) Math.round(INITIAL.userTimeoutMillis * scale));
  }
}
