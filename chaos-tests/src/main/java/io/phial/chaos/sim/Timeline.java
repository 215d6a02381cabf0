package io.phial.chaos.sim;

/** A virtual clock that starts at 0, and its event queue. */
final class Timeline {
  private final EventQueue queue = new EventQueue();
  private long now;
  private long events;

  long now() {
    return now;
  }

  /** Returns the number of events processed. */
  long events() {
    return events;
  }

  /** Schedules an action after a delay. */
  void later(long nanos, Runnable what) {
    queue.add(now + nanos, what);
  }

  /** Advances time and runs the events that are due. */
  void run(long nanos) {
    long end = now + nanos;
    while (!queue.isEmpty() && queue.nextNanos() <= end) {
      now = queue.nextNanos();
      events++;
      queue.remove().run();
    }
    now = end;
  }
}
