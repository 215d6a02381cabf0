package io.phial.chaos.simulator;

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

  /** Most events are hops that are due at once. In a small queue of their own, they cost less. */
  private final PriorityQueue<Event> soon = new PriorityQueue<>();

  private final PriorityQueue<Event> timers = new PriorityQueue<>();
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
    return scheduled - soon.size() - timers.size();
  }

  void later(long nanos, Runnable action) {
    (nanos < 20 * MILLI ? soon : timers).add(new Event(nowNanos + nanos, scheduled++, action));
  }

  /** Advances the clock and runs the events that become due. */
  void run(double seconds) {
    long endNanos = nowNanos + nanos(seconds);
    for (var queue = first();
        !queue.isEmpty() && queue.element().atNanos <= endNanos;
        queue = first()) {
      Event event = queue.remove();
      nowNanos = event.atNanos;
      event.action.run();
    }
    nowNanos = endNanos;
  }

  private PriorityQueue<Event> first() {
    boolean isSoonFirst =
        timers.isEmpty() || (!soon.isEmpty() && soon.element().compareTo(timers.element()) < 0);
    return isSoonFirst ? soon : timers;
  }
}
