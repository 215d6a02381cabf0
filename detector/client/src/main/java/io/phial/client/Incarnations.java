package io.phial.client;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Generates default incarnations from the time in milliseconds. An id's incarnations always
 * increase, even within one millisecond or if the clock goes back. Thread-safe.
 *
 * <p>The counters are striped by id hash. A single counter would run ahead of the clock when many
 * clients start together, and the next process would start with lower values.
 */
final class Incarnations {
  private static final int SHARES = 256;

  private static final AtomicLongArray LAST = new AtomicLongArray(SHARES);

  private Incarnations() {}

  static long next(String id) {
    int share = id.hashCode() & (SHARES - 1);
    return LAST.accumulateAndGet(
        share, System.currentTimeMillis(), (last, now) -> Math.max(last + 1, now));
  }
}
