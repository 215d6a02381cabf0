package io.phial.node.ingress;

import java.util.ArrayList;
import java.util.List;

/**
 * A timing wheel that tracks the deadlines of many connections at the cost of one reference each.
 * Not thread-safe.
 *
 * @param <T> the item type
 */
public final class ConnectionTimingWheel<T extends ConnectionTimingWheel.Item> {
  /** How often to call {@link #turn} while the wheel has items, in milliseconds: {@value}. */
  public static final long TICK_MILLIS = 100;

  // A power of two, so that the tick counter can overflow safely.
  private static final int BUCKETS = 512;
  private static final long TICK_NANOS = TICK_MILLIS * 1_000_000;

  private final List<List<T>> buckets = new ArrayList<>(BUCKETS);
  private long turnedNanos;
  private int tick;
  private int held;
  private int heldAfterSweep;

  /** An item with a recurring deadline. */
  public interface Item {
    /** Returns the deadline, on the {@link System#nanoTime} clock. */
    long dueNanos();

    /** Called when the deadline has passed. Sets the next deadline. */
    void onDue(long nowNanos);

    /** Returns true when the wheel should discard the item. */
    boolean isOver();
  }

  /** An item whose deadline can move earlier. It stores the tick it is scheduled for. */
  public interface Movable extends Item {
    /** Returns the scheduled tick. */
    int tick();

    /** Sets the scheduled tick, which invalidates the item's previous entries. */
    void tick(int next);
  }

  /** Creates an empty wheel. */
  public ConnectionTimingWheel(long nowNanos) {
    turnedNanos = nowNanos;
    for (int i = 0; i < BUCKETS; i++) {
      buckets.add(new ArrayList<>(0));
    }
  }

  /** Schedules an item. An item due beyond one revolution is rescheduled on each revolution. */
  public void add(T item) {
    int next = tickOf(item);
    if (item instanceof Movable movable) {
      movable.tick(next);
    }
    bucket(next).add(item);
    if (++held > 2 * heldAfterSweep + BUCKETS) {
      // Connections that close at once would otherwise pile up for a whole revolution.
      buckets.forEach(bucket -> bucket.removeIf(Item::isOver));
      held = buckets.stream().mapToInt(List::size).sum();
      heldAfterSweep = held;
    }
  }

  /** Reschedules a {@link Movable} item whose deadline has moved earlier. */
  public void sooner(T item) {
    // Each move leaves a stale entry behind. Items only move earlier, so there are few.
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

  /** Sets the time of an empty wheel, which nobody has turned. Call before adding an item. */
  public void resume(long nowNanos) {
    if (held == 0) {
      turnedNanos = nowNanos;
    }
  }

  /**
   * Advances the wheel to the given time. Items never fire early.
   *
   * @return false if the wheel is empty and needs no turning until the next item is added
   */
  public boolean turn(long nowNanos) {
    resume(nowNanos);
    while (nowNanos - turnedNanos >= TICK_NANOS) {
      turnedNanos += TICK_NANOS;
      tick++;
      List<T> due = bucket(tick);
      if (!due.isEmpty()) {
        buckets.set(tick & BUCKETS - 1, new ArrayList<>(0));
        held -= due.size();
        heldAfterSweep = Math.min(heldAfterSweep, held + due.size());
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
