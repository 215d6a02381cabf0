package io.phial.demo;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Simulated network conditions.
 *
 * @param loss the fraction of datagrams dropped, 0 to 1
 * @param jitter the mean extra delay, exponentially distributed and capped at {@value #CUT} times
 *     the mean; datagrams may be reordered
 */
public record LinkConditions(double loss, Duration jitter) {
  /** The maximum delay, as a multiple of the mean. */
  static final int CUT = 10;

  /** Returned by {@link #drawDelayNanos} for a dropped datagram. */
  static final long LOST = -1;

  /** Nothing is lost or late. */
  public static final LinkConditions PERFECT = new LinkConditions(0, Duration.ZERO);

  /** Nothing arrives. */
  public static final LinkConditions CUT_OFF = new LinkConditions(1, Duration.ZERO);

  /** Checks the bounds. */
  public LinkConditions {
    if (!(loss >= 0 && loss <= 1)) {
      throw new IllegalArgumentException("loss must be 0 to 1, was " + loss);
    }
    if (jitter.isNegative() || jitter.toSeconds() > 10) {
      throw new IllegalArgumentException(
          "jitter must be 0 s to 10 s, was " + jitter.toMillis() + " ms");
    }
  }

  /** Returns a datagram's delay, or {@link #LOST}. Always draws two random numbers. */
  long drawDelayNanos(RandomGenerator random) {
    boolean lost = random.nextDouble() < loss;
    double means = Math.min(CUT, -Math.log1p(-random.nextDouble()));
    return lost ? LOST : (long) (means * jitter.toNanos());
  }
}
