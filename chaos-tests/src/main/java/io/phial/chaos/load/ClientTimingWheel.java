package io.phial.chaos.load;

import java.util.stream.Stream;

/**
 * A timing wheel for client wake-ups (Varghese and Lauck 1987). Adding, moving and removing an
 * entry take constant time and allocate nothing. Not thread-safe.
 */
final class ClientTimingWheel {
  /** The resolution: a wake-up can be this much late. */
  static final long TICK_NANOS = 1_000_000L;

  private static final int SLOTS = 1 << 16;

  /** A link in a slot's circular list. A plain instance is the head of a list. */
  static class Entry {
    private Entry next = this;
    private Entry previous = this;
    private long atNanos;

    /** Runs once when the scheduled time has passed. May schedule or cancel any entry. */
    void wake(long nowNanos, long lateNanos) {}

    @SuppressWarnings("ReferenceEquality") // A link to itself marks an entry outside the wheel.
    final boolean isScheduled() {
      return next != this;
    }

    final void cancel() {
      previous.next = next;
      next.previous = previous;
      next = this;
      previous = this;
    }
  }

  private final Entry[] heads = Stream.generate(Entry::new).limit(SLOTS).toArray(Entry[]::new);
  private final long startNanos;

  /** The first tick whose slot is not fully processed. */
  private long tick;

  ClientTimingWheel(long nowNanos) {
    startNanos = nowNanos;
  }

  /** Schedules or reschedules an entry. One beyond this rotation waits in its last slot. */
  void schedule(Entry entry, long atNanos) {
    Entry head = head(Math.min(SLOTS - 1, Math.max(0, ticksUntil(atNanos))));
    entry.cancel();
    entry.atNanos = atNanos;
    entry.next = head;
    entry.previous = head.previous;
    head.previous.next = entry;
    head.previous = entry;
  }

  /** Wakes at most {@code max} due entries. Returns the time until more may be due, up to 10 ms. */
  long advance(long nowNanos, int max) {
    for (int woken = 0; woken < max && ticksUntil(nowNanos) > 0; ) {
      Entry first = head(0).next;
      if (!first.isScheduled()) {
        tick++;
      } else if (first.atNanos - nowNanos > 0) {
        schedule(first, first.atNanos);
      } else {
        woken++;
        first.cancel();
        first.wake(nowNanos, nowNanos - first.atNanos);
      }
    }
    int ticks = 1;
    while (ticks < 10 && !head(ticks - 1).isScheduled()) {
      ticks++;
    }
    return Math.max(0, startNanos + (tick + ticks) * TICK_NANOS - nowNanos);
  }

  private long ticksUntil(long atNanos) {
    return (atNanos - startNanos) / TICK_NANOS - tick;
  }

  private Entry head(long ticksAhead) {
    return heads[(int) ((tick + ticksAhead) % SLOTS)];
  }
}
