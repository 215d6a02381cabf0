package io.phial.agent;

import io.phial.common.DurationText;
import java.util.function.LongSupplier;

/**
 * Tracks when the program last pushed a beat. The reporter forwards each push immediately, so the
 * cluster sees the program's own timing. Thread-safe.
 */
final class PushedBeatWatch implements ProgramWatch {
  private final LongSupplier clock;
  private final long timeoutNanos;
  private boolean pushed;
  private long pushedNanos;

  /**
   * Creates the watch.
   *
   * @param timeoutNanos the time without a push after which the program counts as silent
   */
  PushedBeatWatch(LongSupplier clock, long timeoutNanos) {
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
  }

  synchronized void onPush() {
    pushed = true;
    pushedNanos = clock.getAsLong();
  }

  @Override
  public synchronized WatchResult look() {
    if (!pushed) {
      return WatchResult.absent("no heartbeat was pushed yet");
    }
    long silence = clock.getAsLong() - pushedNanos;
    // The text of a failure must not change with time, because each change is logged.
    return silence < timeoutNanos
        ? WatchResult.alive("last heartbeat pushed " + DurationText.rounded(silence) + " ago", 0)
        : WatchResult.silent(
            "no heartbeat was pushed for over " + DurationText.rounded(timeoutNanos));
  }
}
