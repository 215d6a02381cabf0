package io.phial.core.clock;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.common.Nanos;
import io.phial.core.blind.BlindPeriods;
import java.util.function.LongUnaryOperator;

/**
 * The two clocks of a shard. Every input updates the monotonic one first. A tick that is overdue by
 * more than the limit shows a stall, which becomes a blind period. Only schedules and records use
 * the wall clock.
 */
public final class ShardClock {
  private static final int SETTLE_TICKS = 2;

  /** A smaller change of the wall clock is within the tolerance of any schedule. */
  private static final long STEP_MILLIS_MIN = 1_000;

  private final long tickNanos;
  private final long stallNanos;
  private final BlindPeriods blind;
  private long dueNanos;
  private long nowNanos;
  private int settling;

  private LongUnaryOperator timeOfDay = nanos -> nanos / MILLI;

  // The last comparison of the two clocks that found a step, and the time of the last one at all.
  private long comparedEpochMillis;
  private long comparedNanos;
  private long lookedNanos;

  /** Creates a clock that reports a tick more than {@code stallNanos} late as a stall. */
  public ShardClock(long tickNanos, long stallNanos, BlindPeriods blind, long nowNanos) {
    this.tickNanos = tickNanos;
    this.stallNanos = stallNanos;
    this.blind = blind;
    this.dueNanos = nowNanos + tickNanos;
    this.nowNanos = nowNanos;
    this.lookedNanos = nowNanos;
    this.comparedNanos = nowNanos;
    this.comparedEpochMillis = nowNanos / MILLI;
  }

  /** Advances the clock to the time of an input. */
  public void input(long nowNanos) {
    if (nowNanos - dueNanos > stallNanos) {
      blind.onStall(Nanos.later(dueNanos, this.nowNanos), nowNanos, nowNanos);
      dueNanos = nowNanos;
      settling = SETTLE_TICKS;
    }
    this.nowNanos = nowNanos;
  }

  /** Records a tick. Returns false while verdicts must wait for sockets to drain after a stall. */
  public boolean tick(long nowNanos) {
    input(nowNanos);
    dueNanos = nowNanos + tickNanos;
    if (settling > 0) {
      settling--;
      return false;
    }
    return true;
  }

  /** Sets the wall clock, as a function from a monotonic instant to Unix milliseconds. */
  public void timeOfDay(LongUnaryOperator epochMillisAt) {
    timeOfDay = epochMillisAt;
    comparedNanos = nowNanos;
    comparedEpochMillis = epochMillisAt.applyAsLong(nowNanos);
  }

  /** Returns how far the wall clock has stepped since it last said so. Looks once a second. */
  public long takeStepMillis() {
    if (nowNanos - lookedNanos < SECOND) {
      return 0;
    }
    lookedNanos = nowNanos;
    long epochMillis = timeOfDay.applyAsLong(nowNanos);
    long stepMillis = epochMillis - comparedEpochMillis - (nowNanos - comparedNanos) / MILLI;
    if (Math.abs(stepMillis) < STEP_MILLIS_MIN) {
      return 0;
    }
    comparedEpochMillis = epochMillis;
    comparedNanos = nowNanos;
    return stepMillis;
  }

  /** Returns the Unix time of an instant of the monotonic clock. */
  public long epochMillisAt(long nanos) {
    return timeOfDay.applyAsLong(nowNanos) + (nanos - nowNanos) / MILLI;
  }

  /** The instant of the last input. */
  public long nowNanos() {
    return nowNanos;
  }

  /** True while queues drain after a stall. Arrival times are unreliable during that period. */
  public boolean isSettling() {
    return settling > 0;
  }
}
