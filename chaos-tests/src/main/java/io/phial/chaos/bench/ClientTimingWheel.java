package io.phial.chaos.bench;

import org.jspecify.annotations.Nullable;

/**
 * Very many clients by the time at which they want to be woken: a hashed timing wheel (Varghese and
 * Lauck 1987, scheme 6). To put one in, move it or take it out costs the same however many there
 * are. Belongs to one thread.
 */
final class ClientTimingWheel<T extends ClientTimingWheel.Sleeper<T>> {
  /** Somebody wakes up to so much later than wanted. */
  static final long TICK_NANOS = 1_000_000L;

  private static final int SLOTS = 1 << 16;

  /** Who is in a wheel; once at most, and always in the same one. */
  abstract static class Sleeper<T extends Sleeper<T>> {
    private long atNanos;
    private int slot = -1;
    private @Nullable T next;
    private @Nullable T previous;

    /** True while it is in. */
    final boolean isAsleep() {
      return slot >= 0;
    }

    /** When it wanted to be woken last. */
    final long wokenAtNanos() {
      return atNanos;
    }
  }

  private final Object[] heads = new Object[SLOTS];
  private final long startNanos;

  /** The first tick that is not over for everybody in its slot. */
  private long tick;

  /** In the slot of that tick, who is looked at next. */
  private @Nullable T at;

  /** Creates an empty wheel whose time begins now. */
  ClientTimingWheel(long nowNanos) {
    startNanos = nowNanos;
  }

  /** Wakes a sleeper then, and not when it wanted before; a time that is over means soon. */
  void schedule(T sleeper, long atNanos) {
    remove(sleeper);
    Sleeper<T> entry = sleeper;
    entry.atNanos = atNanos;
    // Not into the slot that is being looked through, or it could be passed over for a whole round.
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

  /** Takes a sleeper out; nothing when it is not in. */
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

  /** Takes out one whose time has come; null when there is none. */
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

  /** Time until somebody may have to be woken, up to a bound; 0 when somebody waits. */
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
