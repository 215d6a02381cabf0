package io.phial.chaos.bench;

import org.jspecify.annotations.Nullable;

/**
 * A hashed timing wheel for client wake-ups (Varghese and Lauck 1987, scheme 6). Adding, moving and
 * removing an entry take constant time. Not thread-safe.
 */
final class ClientTimingWheel<T extends ClientTimingWheel.Sleeper<T>> {
  /** The resolution: a wake-up can be this much late. */
  static final long TICK_NANOS = 1_000_000L;

  private static final int SLOTS = 1 << 16;

  /** A wheel entry. It is scheduled at most once at a time, always in the same wheel. */
  abstract static class Sleeper<T extends Sleeper<T>> {
    private long atNanos;
    private int slot = -1;
    private @Nullable T next;
    private @Nullable T previous;

    /** True while the entry is scheduled. */
    final boolean isAsleep() {
      return slot >= 0;
    }

    /** The most recently requested wake-up time. */
    final long wokenAtNanos() {
      return atNanos;
    }
  }

  private final Object[] heads = new Object[SLOTS];
  private final long startNanos;

  /** The first tick whose slot is not fully processed. */
  private long tick;

  /** The next entry to examine in the current slot. */
  private @Nullable T at;

  /** Creates an empty wheel whose time begins now. */
  ClientTimingWheel(long nowNanos) {
    startNanos = nowNanos;
  }

  /** Schedules or reschedules an entry. A time in the past means the next tick. */
  void schedule(T sleeper, long atNanos) {
    remove(sleeper);
    Sleeper<T> entry = sleeper;
    entry.atNanos = atNanos;
    // Avoid the slot being scanned, where the entry could be missed for a full rotation.
    long due = Math.max(tick + 1, (atNanos - startNanos) / TICK_NANOS);
    entry.slot = (int) (due % SLOTS);
    T head = head(entry.slot);
    entry.next = head;
    if (head != null) {
      ((Sleeper<T>) head).previous = sleeper;
    }
    heads[entry.slot] = sleeper;
  }

  @SuppressWarnings("unchecked") // Only sleepers are ever put there.
  private @Nullable T head(int slot) {
    return (T) heads[slot];
  }

  /** Removes an entry if it is scheduled. */
  void remove(T sleeper) {
    Sleeper<T> entry = sleeper;
    if (entry.slot < 0) {
      return;
    }
    T next = entry.next;
    T previous = entry.previous;
    if (at == sleeper) {
      at = next;
    }
    if (previous == null) {
      heads[entry.slot] = next;
    } else {
      ((Sleeper<T>) previous).next = next;
    }
    if (next != null) {
      ((Sleeper<T>) next).previous = previous;
    }
    entry.next = null;
    entry.previous = null;
    entry.slot = -1;
  }

  /** Removes and returns a due entry, or null if there is none. */
  @Nullable T poll(long nowNanos) {
    long now = (nowNanos - startNanos) / TICK_NANOS;
    while (tick < now) {
      while (at != null) {
        T sleeper = at;
        Sleeper<T> entry = sleeper;
        at = entry.next;
        if (entry.atNanos - nowNanos <= 0) {
          remove(sleeper);
          return sleeper;
        }
      }
      tick++;
      at = head((int) (tick % SLOTS));
    }
    return null;
  }

  /** Returns the time until an entry may be due, at most {@code nanosMax}. */
  long pauseNanos(long nowNanos, long nanosMax) {
    long now = (nowNanos - startNanos) / TICK_NANOS;
    if (tick < now) {
      return 0;
    }
    if (at != null) {
      return Math.min(TICK_NANOS, nanosMax);
    }
    for (long later = 1; later * TICK_NANOS < nanosMax; later++) {
      if (heads[(int) ((tick + later) % SLOTS)] != null) {
        return later * TICK_NANOS;
      }
    }
    return nanosMax;
  }
}
