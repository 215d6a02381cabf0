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

  /** Old input keeps coming for a while: connections must be accepted before they are read. */
  private static final long DRAIN_NANOS = 1_000 * MILLI;

  /** The last stall, and the start of the one before if its input was not yet drained. */
  private record Stall(long sinceNanos, long startNanos, long endNanos) {}

  private volatile long tickNanos;
  private volatile Stall last;

  /** Creates a detector that has seen no stall. */
  public StallDetector(long nowNanos) {
    tickNanos = nowNanos;
    last = new Stall(nowNanos, nowNanos, nowNanos - DRAIN_NANOS);
  }

  /** Call at least every {@link #TICK_NANOS}. */
  public void onTick(long nowNanos) {
    last = stall(nowNanos);
    tickNanos = nowNanos;
  }

  /** Returns how long input that is read now may have waited: 0, or more than a stall. */
  public long waitedNanos(long nowNanos) {
    Stall stall = stall(nowNanos);
    return nowNanos - stall.endNanos < DRAIN_NANOS ? nowNanos - stall.sinceNanos : 0;
  }

  // Looks back over two stalls at most, so that time advances on a loop that stalls all the time.
  private Stall stall(long nowNanos) {
    long tick = tickNanos;
    Stall before = last;
    if (nowNanos - tick <= STALL_NANOS) {
      return before;
    }
    return new Stall(
        tick - before.endNanos < DRAIN_NANOS ? before.startNanos : tick, tick, nowNanos);
  }
}
