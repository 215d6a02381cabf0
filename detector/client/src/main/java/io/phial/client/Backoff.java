package io.phial.client;

import io.phial.client.access.AccessErrorText;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Exponential backoff with full jitter. The n-th delay is random below {@code min(max, min * 2^n)},
 * so clients that failed together do not retry together.
 */
final class Backoff {
  private static final Pattern ASKED = Pattern.compile("retry after (\\d{1,9}) ms$");

  /** The least delay after a refused token. Another node may already have the new signing key. */
  static final long REFUSED_NANOS = 500_000_000L;

  /** Must be shorter than the time that a node waits for a refused client after the delay. */
  private static final long AFTER_REFUSAL_NANOS_MAX = 10_000_000_000L;

  private static final long NANOS_MIN = 250_000_000L;
  private static final long CAP_NANOS_MIN = 2_000_000_000L;
  private static final long NANOS_MAX = 30_000_000_000L;

  private final RandomGenerator random;
  private long boundNanos = NANOS_MIN;
  private boolean mayBeListed;

  Backoff(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Returns the next delay. Nodes pace a storm by asking clients to wait. Without such a request,
   * the delay is at most an interval (or {@link #CAP_NANOS_MIN}), so that clients soon find a
   * cluster that is back.
   *
   * @param askedNanos the delay that a node asked for, or 0
   */
  long nextNanos(long askedNanos, long intervalNanos) {
    long capNanos = Math.max(CAP_NANOS_MIN, intervalNanos);
    if (askedNanos > 0) {
      capNanos = Math.min(mayBeListed ? capNanos : NANOS_MAX, AFTER_REFUSAL_NANOS_MAX);
    }
    long pauseNanos = askedNanos + random.nextLong(Math.min(boundNanos, capNanos)) + 1;
    boundNanos = Math.min(NANOS_MAX, 2 * boundNanos);
    return pauseNanos;
  }

  /**
   * Notes an attempt whose result the client has not learnt. If it succeeded, the client's deadline
   * is running, so refusals no longer lengthen the delays until the next {@link #reset}.
   */
  void onUnknownResult() {
    mayBeListed = true;
  }

  void reset() {
    mayBeListed = false;
    boundNanos = NANOS_MIN;
  }

  /** Parses the retry delay from an error line. Returns 0 if the line has none. */
  static long askedNanos(String refusal) {
    if (AccessErrorText.isRefusal(refusal)) {
      return REFUSED_NANOS;
    }
    Matcher asked = ASKED.matcher(refusal);
    long nanos = asked.find() ? Long.parseLong(asked.group(1)) * 1_000_000 : 0;
    return Math.min(nanos, ProtocolOptions.RETRY_AFTER_NANOS_MAX);
  }
}
