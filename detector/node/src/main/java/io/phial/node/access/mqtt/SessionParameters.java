package io.phial.node.access.mqtt;

/**
 * What holds between a node and a client while they are connected. The same for most clients, which
 * share it ({@link SharedIngressState#terms}).
 *
 * @param isV5 true for MQTT 5
 * @param keepAliveSeconds the one that it asked for or was told; 0 when there is none
 * @param askedSeconds the one that it asked for, or 0
 * @param receiveMax unacknowledged messages that the client takes at a time
 * @param packetBytesMax longest packet that the client takes
 */
record SessionParameters(
    boolean isV5, int keepAliveSeconds, int askedSeconds, int receiveMax, long packetBytesMax) {
  private static final long SECOND = 1_000_000_000L;
  private static final double PUNCTUAL = 1.25;
  private static final long UNWATCHED_NANOS = 3600 * SECOND;

  /**
   * The longest silence that it may have promised: some libraries know only the keep alive that
   * they asked for, whatever they are told. Who asked for none is taken at our word.
   */
  int patienceSeconds() {
    return keepAliveSeconds == 0 ? 0 : Math.max(keepAliveSeconds, askedSeconds);
  }

  /**
   * For how long nothing may come: one and a half times the keep alive (section 3.1.2.10). Without
   * one, when to look again.
   */
  long limitNanos() {
    return limitNanos(keepAliveSeconds);
  }

  /** The same of {@link #patienceSeconds}. */
  long patienceNanos() {
    return limitNanos(patienceSeconds());
  }

  private static long limitNanos(int seconds) {
    return seconds == 0 ? UNWATCHED_NANOS : seconds * SECOND * 3 / 2;
  }

  /**
   * True when a ping shows that the client keeps the keep alive that it was told: with its own one
   * it would not have sent it yet.
   *
   * @param idleNanos for how long one side or the other had sent nothing before
   */
  boolean isTold(long idleNanos) {
    double told = (double) keepAliveSeconds * SECOND;
    double between = (told + (double) askedSeconds * SECOND) / 2;
    return idleNanos >= told / 2 && idleNanos < Math.min(between, PUNCTUAL * told);
  }
}
