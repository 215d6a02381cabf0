package io.phial.client;

/**
 * How long answers take on the way in use, so that only those are missed that should be there by
 * now: the smoothed round trip and its deviation, as TCP keeps them (RFC 6298, section 2). Not
 * thread-safe.
 */
final class RoundTripEstimator {
  /** Nobody waits for longer, in nanoseconds: {@value}. */
  static final long PATIENCE_NANOS_MAX = 3_000_000_000L;

  // Before the first answer: enough for one from the other side of the world.
  private static final long UNKNOWN_NANOS = 300_000_000L;

  private long meanNanos = -1;
  private long deviationNanos;

  /** An answer took this long. */
  void took(long measuredNanos) {
    // A program that stood still measures its own pause.
    long nanos = Math.max(0, Math.min(PATIENCE_NANOS_MAX, measuredNanos));
    if (meanNanos < 0) {
      meanNanos = nanos;
      deviationNanos = meanNanos / 2;
    } else {
      deviationNanos += (Math.abs(nanos - meanNanos) - deviationNanos) / 4;
      meanNanos += (nanos - meanNanos) / 8;
    }
  }

  /** An answer that takes longer than this is late; nanoseconds. */
  long patienceNanos() {
    long nanos =
        meanNanos < 0 ? UNKNOWN_NANOS : meanNanos + Math.max(4 * deviationNanos, meanNanos / 2);
    return Math.min(nanos, PATIENCE_NANOS_MAX);
  }
}
