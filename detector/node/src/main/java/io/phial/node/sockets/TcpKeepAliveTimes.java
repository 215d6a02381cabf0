package io.phial.node.sockets;

/**
 * When the kernel gives up a connection whose client has a profile. An idle one is probed after the
 * longest interval of the profile, so a client that beats in time never is: a probe wakes a
 * sleeping device. The other times keep their proportion to that.
 *
 * @param idleSeconds before the first probe
 * @param intervalSeconds between probes
 * @param userTimeoutMillis for data that is not acknowledged
 */
record TcpKeepAliveTimes(int idleSeconds, int intervalSeconds, int userTimeoutMillis) {
  /** What heals within a minute costs nobody a connection, however short the intervals. */
  static final int IDLE_SECONDS_MIN = 60;

  /** Any longer, and dead connections hold their places for too long. */
  static final int IDLE_SECONDS_MAX = 7_200;

  /** Until the client's profile is known. */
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
