package io.phial.node.ingress.mqtt;

import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.SECOND;

/**
 * The negotiated parameters of a connection. Most clients have the same values and share an
 * instance ({@link MqttIngress#parameters}).
 *
 * @param isV5 true for MQTT 5
 * @param keepAliveSeconds the negotiated keep-alive, or 0 for none
 * @param askedSeconds the requested keep-alive, or 0
 * @param profile the client's profile
 */
record SessionParameters(boolean isV5, int keepAliveSeconds, int askedSeconds, String profile) {
  private static final double PUNCTUAL = 1.25;
  private static final long UNWATCHED_NANOS = HOUR;

  /**
   * Returns the longest keep-alive that the client may be using. Some libraries ignore the server's
   * value and use the one they requested. If the client requested none, the server's value applies.
   */
  int timeoutSeconds() {
    return keepAliveSeconds == 0 ? 0 : Math.max(keepAliveSeconds, askedSeconds);
  }

  /**
   * Returns the idle timeout: 1.5 times the keep-alive (section 3.1.2.10). Without a keep-alive,
   * returns the delay until the next check.
   */
  long limitNanos() {
    return limitNanos(keepAliveSeconds);
  }

  /** Returns the idle timeout for {@link #timeoutSeconds}. */
  long timeoutNanos() {
    return limitNanos(timeoutSeconds());
  }

  private static long limitNanos(int seconds) {
    return seconds == 0 ? UNWATCHED_NANOS : seconds * SECOND * 3 / 2;
  }

  /**
   * Returns true if a ping fits the server's keep-alive and is too early for the requested one.
   *
   * @param idleNanos the idle time before the ping
   */
  boolean isTold(long idleNanos) {
    double told = (double) keepAliveSeconds * SECOND;
    double between = (told + (double) askedSeconds * SECOND) / 2;
    return idleNanos >= told / 2 && idleNanos < Math.min(between, PUNCTUAL * told);
  }
}
