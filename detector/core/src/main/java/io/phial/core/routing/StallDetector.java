package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;

import io.phial.protocol.ProtocolTimes;

/**
 * Detects stalls of an event loop from its ticks, and so how long input may have waited in its
 * sockets. One thread ticks; any thread may ask.
 */
public final class StallDetector {
  /** The longest time between ticks. */
  public static final long TICK_NANOS = 200 * MILLI;

  /** Just below the shortest time after which a client gives up and tries another node. */
  public static final long STALL_NANOS = ProtocolTimes.FAILOVER_NANOS_MIN * 9 / 10;

  private static final long DRAIN_NANOS_MIN = 1_000 * MILLI;
  private static final long DRAIN_NANOS_MAX = 3_000 * MILLI;

  /** The last stall, and the start of the one before if its input was not yet drained. */
  private record Stall(long sinceNanos, long startNanos, long endNanos) {
    /**
     * Old input keeps coming for a while, because connections must be accepted before they are
     * read. The longer the stall, the more of them wait.
     */
    boolean isDrained(long nowNanos) {
      long drainNanos = Math.min(DRAIN_NANOS_MAX, (endNanos - sinceNanos) / 3);
      return nowNanos - endNanos >= Math.max(DRAIN_NANOS_MIN, drainNanos);
    }
  }

  private volatile long tickNanos;
  private volatile Stall last;

  /** Creates a detector that has seen no stall. */
  public StallDetector(long nowNanos) {
    tickNanos = nowNanos;
    last = new Stall(nowNanos, nowNanos, nowNanos - DRAIN_NANOS_MIN);
  }

  /** Call at least every {@link #TICK_NANOS}. */
  public void onTick(long nowNanos) {
    last = stall(nowNanos);
    tickNanos = nowNanos;
  }

  /** Returns how long input that is read now may have waited: 0, or more than a stall. */
  public long waitedNanos(long nowNanos) {
    Stall stall = stall(nowNanos);
    return stall.isDrained(nowNanos) ? 0 : nowNanos - stall.sinceNanos;
  }

  // Looks back over two stalls at most, so that time advances on a loop that stalls all the time.
  private Stall stall(long nowNanos) {
    long tick = tickNanos;
    Stall before = last;
    if (nowNanos - tick <= STALL_NANOS) {
      return before;
    }
    return new Stall(before.isDrained(tick) ? tick : before.startNanos, tick, nowNanos);
  }
}
