package io.phial.client;

/**
 * Derives an ack timeout from the smoothed round-trip time and its deviation, as TCP does (RFC
 * 6298, section 2). Not thread-safe.
 */
final class RoundTripEstimator {
  /** The maximum timeout in nanoseconds: {@value}. */
  static final long TIMEOUT_NANOS_MAX = 3_000_000_000L;

  // The initial timeout, long enough for an intercontinental round trip.
  private static final long UNKNOWN_NANOS = 300_000_000L;

  private long meanNanos = -1;
  private long deviationNanos;

  /** Records a round-trip sample. */
  void took(long measuredNanos) {
    // Cap the sample, because it may include a pause of this process.
    long nanos = Math.max(0, Math.min(TIMEOUT_NANOS_MAX, measuredNanos));
    if (meanNanos < 0) {
      meanNanos = nanos;
      deviationNanos = meanNanos / 2;
    } else {
      deviationNanos += (Math.abs(nanos - meanNanos) - deviationNanos) / 4;
      meanNanos += (nanos - meanNanos) / 8;
    }
  }

  /** Returns the current ack timeout. */
  long timeoutNanos() {
    long nanos =
        meanNanos < 0 ? UNKNOWN_NANOS : meanNanos + Math.max(4 * deviationNanos, meanNanos / 2);
    return Math.min(nanos, TIMEOUT_NANOS_MAX);
  }
}
