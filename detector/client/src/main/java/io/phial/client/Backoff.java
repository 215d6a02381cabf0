package io.phial.client;

import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Exponential backoff with full jitter. The n-th delay is random below {@code min(max, min * 2^n)},
 * so clients that failed together do not retry together.
 */
final class Backoff {
  private static final Pattern ASKED = Pattern.compile("retry after (\\d{1,9}) ms$");

  private static final long NANOS_MIN = 250_000_000L;
  private static final long NANOS_MAX = 30_000_000_000L;

  private final RandomGenerator random;
  private long boundNanos = NANOS_MIN;

  Backoff(RandomGenerator random) {
    this.random = random;
  }

  long nextNanos() {
    long pauseNanos = random.nextLong(boundNanos) + 1;
    boundNanos = Math.min(NANOS_MAX, 2 * boundNanos);
    return pauseNanos;
  }

  void reset() {
    boundNanos = NANOS_MIN;
  }

  /** Parses the retry delay from an error line. Returns 0 if the line has none. */
  static long askedNanos(String refusal) {
    Matcher asked = ASKED.matcher(refusal);
    long nanos = asked.find() ? Long.parseLong(asked.group(1)) * 1_000_000 : 0;
    return Math.min(nanos, BeaterOptions.RETRY_AFTER_NANOS_MAX);
  }
}
