package io.phial.core.registry;

import java.util.function.LongUnaryOperator;

/**
 * A monotonic clock that stops while the shard stalls, so that pauses do not count as client
 * silence. Every input updates the clock first. A tick that is overdue by more than the limit
 * indicates a stall. The clock then skips the overdue time since the last input.
 */
final class PauseAwareClock {
  private static final int SETTLE_TICKS = 2;
  private static final int STALLS_KEPT = 16;

  private final long tickNanos;
  private final long stallNanos;
  private long dueNanos;
  private long nowNanos;
  private long localNanos;
  private long stalledNanos;
  private long resumedNanos;
  private int settling;

  /** The last stalls: when each ended on the shard's own time, and how long it was. */
  private final long[] stallEnds = new long[STALLS_KEPT];

  private final long[] stallLengths = new long[STALLS_KEPT];
  private int nextStall;

  private LongUnaryOperator timeOfDay = nanos -> nanos / 1_000_000;

  PauseAwareClock(long tickNanos, long stallNanos, long nowNanos) {
    this.tickNanos = tickNanos;
    this.stallNanos = stallNanos;
    this.dueNanos = nowNanos + tickNanos;
    this.nowNanos = nowNanos;
    this.localNanos = nowNanos;
    this.resumedNanos = nowNanos;
  }

  /** Advances the clock to the time of an input. */
  void input(long nowNanos) {
    if (nowNanos - dueNanos > stallNanos) {
      stalled(nowNanos);
    }
    this.nowNanos = nowNanos;
    this.localNanos = nowNanos - stalledNanos;
  }

  private void stalled(long nowNanos) {
    long late = nowNanos - dueNanos;
    stallLengths[nextStall] = Math.max(0, Math.min(late, nowNanos - this.nowNanos));
    stalledNanos += stallLengths[nextStall];
    dueNanos = nowNanos;
    resumedNanos = nowNanos - stalledNanos;
    stallEnds[nextStall] = resumedNanos;
    nextStall = (nextStall + 1) % STALLS_KEPT;
    settling = SETTLE_TICKS;
  }

  /** Records a tick. Returns false while verdicts must wait for sockets to drain after a stall. */
  boolean tick(long nowNanos) {
    input(nowNanos);
    dueNanos = nowNanos + tickNanos;
    if (settling > 0) {
      settling--;
      return false;
    }
    return true;
  }

  void timeOfDay(LongUnaryOperator epochMillisAt) {
    timeOfDay = epochMillisAt;
  }

  /** Returns the Unix time of an instant of the real monotonic clock. */
  long epochMillisAt(long nanos) {
    return timeOfDay.applyAsLong(nowNanos) + (nanos - nowNanos) / 1_000_000;
  }

  /** The instant of the last input. */
  long nowNanos() {
    return nowNanos;
  }

  /** The shard's own time at the last input. */
  long localNanos() {
    return localNanos;
  }

  /** The shard's own time at the end of its last stall, or its start. */
  long resumedNanos() {
    return resumedNanos;
  }

  /** True while queues drain after a stall. Arrival times are unreliable during that period. */
  boolean isSettling() {
    return settling > 0;
  }

  long stalledNanos() {
    return stalledNanos;
  }

  /** Returns the length of the recent stalls at or after an instant of the shard's own time. */
  long stalledSinceNanos(long localInstantNanos) {
    long nanos = 0;
    for (int i = 0; i < STALLS_KEPT; i++) {
      nanos += stallEnds[i] - localInstantNanos >= 0 ? stallLengths[i] : 0;
    }
    return nanos;
  }
}
