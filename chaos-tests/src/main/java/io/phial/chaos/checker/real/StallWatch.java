package io.phial.chaos.checker.real;

import io.phial.chaos.checker.History;
import java.util.function.Consumer;

/**
 * Notices when the clients' event loop is too late for them to play their stories. They then really
 * fall silent, so a DEAD says nothing against the nodes. Not thread-safe.
 */
final class StallWatch {
  private static final long STALL_MILLIS = 2_000;

  /** A client that reads its acks this late has given up on them, and tries other addresses. */
  private static final long SLOW_MILLIS = 500;

  /** After a closed connection, about this much silence makes a client DEAD. */
  private static final long SLOW_SUM_MILLIS_MAX = 4_000;

  private final Consumer<String> onStall;
  private long slowSumMillis;

  StallWatch(Consumer<String> onStall) {
    this.onStall = onStall;
  }

  /** Call from each of a series of timers, with the time at which it was due. */
  void onTimer(long dueMillis, long nowMillis) {
    long lateMillis = nowMillis - dueMillis;
    slowSumMillis = lateMillis > SLOW_MILLIS ? slowSumMillis + lateMillis : 0;
    if (Math.abs(lateMillis) > STALL_MILLIS) {
      String when = History.seconds(lateMillis) + " from " + History.seconds(dueMillis);
      onStall.accept("the clients stood still for " + when);
      slowSumMillis = 0;
    } else if (slowSumMillis > SLOW_SUM_MILLIS_MAX) {
      onStall.accept("the clients lacked processor time until " + History.seconds(nowMillis));
      slowSumMillis = 0;
    }
  }
}
