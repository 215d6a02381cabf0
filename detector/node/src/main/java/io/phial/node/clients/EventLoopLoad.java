package io.phial.node.clients;

import io.phial.core.registry.OverloadTracker;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.concurrent.TimeUnit;

/**
 * How busy one event loop is, measured by itself: the larger of the processor time that it used and
 * of the time for which its ticks were late. The second one speaks where the processor is shared or
 * rationed, so that the loop can never use a whole one. Belongs to that loop.
 */
final class EventLoopLoad {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  // Timers have whole milliseconds and are never early.
  private static final long USUAL_NANOS = 2_000_000;

  private final OverloadTracker steps;
  private long atNanos = System.nanoTime();
  private long usedNanos;
  private long lateNanos;
  private boolean began;
  private double busy;

  /** Begins; {@code busyMax} is the share of the time that may be used without overload. */
  EventLoopLoad(double busyMax) {
    this.steps = new OverloadTracker(busyMax);
  }

  /** A tick came this much later than it was wanted. */
  void late(long nanos) {
    lateNanos += Math.max(0, nanos - USUAL_NANOS);
  }

  /**
   * Call about once a second on the loop.
   *
   * @param reachNanos how long a step takes to show in the load
   * @return the steps of overload from now on
   */
  int onSecond(long nowNanos, long reachNanos) {
    long used = THREADS.isCurrentThreadCpuTimeSupported() ? THREADS.getCurrentThreadCpuTime() : 0;
    double passed = Math.max(1, nowNanos - atNanos);
    busy = began ? Math.max(used - usedNanos, lateNanos) / passed : 0;
    began = true;
    atNanos = nowNanos;
    usedNanos = used;
    lateNanos = 0;
    return steps.onSecond(busy, TimeUnit.NANOSECONDS.toSeconds(reachNanos));
  }

  /** Share of the last second, 0 to about 1. */
  double busy() {
    return busy;
  }
}
