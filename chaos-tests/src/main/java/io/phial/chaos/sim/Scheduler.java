package io.phial.chaos.sim;

import java.util.PriorityQueue;

/** A virtual clock that starts at 0. Events run in the order of their time, then of insertion. */
final class Scheduler {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000_000_000;

  private record Event(long atNanos, long order, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return Long.signum(atNanos == other.atNanos ? order - other.order : atNanos - other.atNanos);
    }
  }

  private final PriorityQueue<Event> queue = new PriorityQueue<>();
  private long nowNanos;
  private long scheduled;

  static long nanos(double seconds) {
    return (long) (seconds * SECOND);
  }

  long now() {
    return nowNanos;
  }

  /** Returns how many events have run. */
  long events() {
    return scheduled - queue.size();
  }

  void later(long nanos, Runnable action) {
    queue.add(new Event(nowNanos + nanos, scheduled++, action));
  }

  /** Advances the clock and runs the events that become due. */
  void run(double seconds) {
    long endNanos = nowNanos + nanos(seconds);
    while (!queue.isEmpty() && queue.element().atNanos <= endNanos) {
      Event event = queue.remove();
      nowNanos = event.atNanos;
      event.action.run();
    }
    nowNanos = endNanos;
  }
}
