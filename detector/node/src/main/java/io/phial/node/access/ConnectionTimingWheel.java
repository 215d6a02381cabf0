package io.phial.node.access;

import java.util.ArrayList;
import java.util.List;

/**
 * Looks at many connections when each is due, for the price of one reference each: a wheel of
 * buckets that is turned once per tick. Not thread-safe.
 *
 * @param <T> what is looked at
 */
public final class ConnectionTimingWheel<T extends ConnectionTimingWheel.Item> {
  /** How often {@link #turn} is to be called while it holds anything, in milliseconds: {@value}. */
  public static final long TICK_MILLIS = 100;

  // A power of two, so that the count of ticks may wrap.
  private static final int BUCKETS = 512;
  private static final long TICK_NANOS = TICK_MILLIS * 1_000_000;

  private final List<List<T>> buckets = new ArrayList<>(BUCKETS);
  private long turnedNanos;
  private int tick;
  private int held;

  /** Something that is due again and again. */
  public interface Item {
    /** When it is to be looked at, as {@link System#nanoTime} counts. */
    long dueNanos();

    /** It is due; sets the next time. */
    void onDue(long nowNanos);

    /** True when it need not be looked at any more. */
    boolean isOver();
  }

  /** An item that may become due earlier than it was: it keeps where it stands. */
  public interface Movable extends Item {
    /** The tick at which it is looked at next, as it was told last. */
    int tick();

    /** It is looked at in this tick, and in no other one that it was told before. */
    void tick(int next);
  }

  /** Creates an empty wheel. */
  public ConnectionTimingWheel(long nowNanos) {
    turnedNanos = nowNanos;
    for (int i = 0; i < BUCKETS; i++) {
      buckets.add(new ArrayList<>(0));
    }
  }

  /** Puts an item where it is due; one that is due beyond the horizon is looked at in between. */
  public void add(T item) {
    int next = tickOf(item);
    if (item instanceof Movable movable) {
      movable.tick(next);
    }
    bucket(next).add(item);
    held++;
  }

  /** An item is due earlier than it was. Only for those that are {@link Movable}. */
  public void sooner(T item) {
    // Each time it moves it leaves a reference behind: only forward, so those are few.
    if (item instanceof Movable movable && tickOf(item) - movable.tick() < 0) {
      add(item);
    }
  }

  private int tickOf(T item) {
    long ticks = (item.dueNanos() - turnedNanos + TICK_NANOS - 1) / TICK_NANOS;
    return tick + (int) Math.max(1, Math.min(BUCKETS - 1, ticks));
  }

  private List<T> bucket(int of) {
    return buckets.get(of & BUCKETS - 1);
  }

  /**
   * Turns the wheel up to now; items never fire early.
   *
   * @return true while it holds anything; it need not be turned before the next item is added
   */
  public boolean turn(long nowNanos) {
    if (held == 0) {
      turnedNanos = nowNanos;
    }
    while (nowNanos - turnedNanos >= TICK_NANOS) {
      turnedNanos += TICK_NANOS;
      tick++;
      List<T> due = bucket(tick);
      if (!due.isEmpty()) {
        buckets.set(tick & BUCKETS - 1, new ArrayList<>(0));
        held -= due.size();
        due.forEach(item -> look(item, nowNanos));
      }
    }
    return held > 0;
  }

  private void look(T item, long nowNanos) {
    if (item instanceof Movable movable && movable.tick() != tick) {
      return;
    }
    if (!item.isOver() && nowNanos - item.dueNanos() >= 0) {
      item.onDue(nowNanos);
    }
    if (!item.isOver()) {
      add(item);
    }
  }
}
