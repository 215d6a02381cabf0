package io.phial.client;

import io.phial.common.TokenBucket;
import io.phial.protocol.CheckResults;

/**
 * Decides when a client sends the results of its checks. Nothing confirms them, so they follow each
 * beat while they hold a failure. That also informs a new node or owner. Not thread-safe.
 */
final class CheckResultsSchedule {
  /** With beats every 10 ms, a node takes 28 more messages a second. */
  private static final int PER_SECOND = 10;

  // It is empty only if checks or beats come often, so the next of them can do without a timer.
  private final TokenBucket allowance = new TokenBucket(PER_SECOND, PER_SECOND);
  private CheckResults latest = HealthCheckState.UNCHECKED.results();
  private boolean isDue;

  void onCheck(CheckResults next) {
    boolean isOrEndsFailure = (next.failed() & 0b11) != 0;
    isDue |= isOrEndsFailure || (next.failed() == 0 && hasFailure());
    latest = next;
  }

  void onBeat() {
    isDue |= hasFailure();
  }

  boolean isPast(CheckResults earlier) {
    return latest.count() > earlier.count();
  }

  boolean hasFailure() {
    return latest.failed() != 0;
  }

  /** Returns whether to send the results now. Call it only if they can be sent. */
  boolean isDue(long nowNanos) {
    return isDue && allowance.tryTake(nowNanos);
  }

  /** Returns the results, which count as sent. */
  CheckResults take() {
    isDue = false;
    return latest;
  }
}
