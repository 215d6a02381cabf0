package io.phial.node.owner;

import io.phial.core.overload.OverloadTracker;
import io.phial.node.eventloop.Loop;
import java.util.concurrent.TimeUnit;

/**
 * Measures an event loop's load as the larger of its CPU time and its total tick delay. The delay
 * reveals overload on a shared or throttled CPU, where the loop never gets a whole core. Confined
 * to that loop.
 */
final class EventLoopLoad {
  // Timers have millisecond resolution and never fire early.
  private static final long USUAL_NANOS = 2_000_000;

  private final OverloadTracker steps;
  private final Loop loop;
  private long atNanos;
  private long usedNanos;
  private long lateNanos;
  private boolean began;
  private double busy;

  /** Starts measuring. A busy fraction above {@code busyMax} counts as overload. */
  EventLoopLoad(Loop loop, double busyMax) {
    this.loop = loop;
    this.steps = new OverloadTracker(busyMax);
  }

  /** Records how late a tick ran. */
  void late(long nanos) {
    lateNanos += Math.max(0, nanos - USUAL_NANOS);
  }

  /**
   * Call about once a second on the loop.
   *
   * @param reachNanos how long a step takes to show in the load
   * @return the new overload level
   */
  int onSecond(long nowNanos, long reachNanos) {
    long used = loop.usedNanos();
    double passed = Math.max(1, nowNanos - atNanos);
    busy = began ? Math.max(used - usedNanos, lateNanos) / passed : 0;
    began = true;
    atNanos = nowNanos;
    usedNanos = used;
    lateNanos = 0;
    return steps.onSecond(busy, TimeUnit.NANOSECONDS.toSeconds(reachNanos));
  }

  /** Busy fraction of the last second, from 0 to about 1. */
  double busy() {
    return busy;
  }
}
