package io.phial.core.table;

import java.util.Arrays;

/**
 * A hierarchical timing wheel (Varghese and Lauck 1987) with four levels of 512 slots, linked
 * through the rows. Postponing a deadline needs no call: the row is rescheduled when its old slot
 * fires. Moving a deadline earlier requires {@link #schedule}.
 *
 * <p>One slot spans 256 slots of the level below, so that level holds two spans. The next slot
 * cascades down gradually while the current one runs, and no tick has to move a whole slot.
 */
public final class TimingWheel {
  /** Callback for rows whose deadline has passed. May schedule or remove any row. */
  public interface Due {
    void onDue(int row);
  }

  private static final int LEVELS = 4;
  private static final int BITS = 8;
  private static final int SLOTS = 1 << (BITS + 1);
  private static final int MASK = SLOTS - 1;
  private static final int FIRING = LEVELS * SLOTS;
  private static final long DELTA_MAX = 1L << (LEVELS * BITS);
  // Even a slot that holds all rows cascades within half of its span.
  private static final int HANDED_DOWN_MIN = 64;
  private static final int HANDED_DOWN_SHIFT = 7;

  private final RowStorage table;
  private final long tickNanos;
  private final long startNanos;
  private final int[] heads = new int[FIRING + 1];
  private long tick;
  private long target;

  public TimingWheel(RowStorage table, long tickNanos, long startNanos) {
    this.table = table;
    this.tickNanos = tickNanos;
    this.startNanos = startNanos;
    Arrays.fill(heads, RowStorage.NONE);
  }

  /** Schedules or reschedules a row at its deadline. */
  public void schedule(int row) {
    remove(row);
    place(row, tick + 1);
  }

  private void place(int row, long earliest) {
    long ahead = table.deadline(row) - startNanos;
    long due = ahead <= 0 ? 0 : (ahead - 1) / tickNanos + 1;
    due = Math.max(earliest, Math.min(tick + DELTA_MAX, due));
    int level = 0;
    while ((due >>> (BITS * level)) - (tick >>> (BITS * level)) >= SLOTS) {
      level++;
    }
    link(row, level * SLOTS + (int) (due >>> (BITS * level) & MASK));
  }

  private void link(int row, int bucket) {
    int head = heads[bucket];
    // The head row stores its encoded bucket number in its previous link.
    table.links(row, head, headMark(bucket));
    if (head != RowStorage.NONE) {
      table.links(head, table.next(head), row);
    }
    heads[bucket] = row;
  }

  private static int headMark(int bucket) {
    return -2 - bucket;
  }

  /** Removes a row, if present. */
  public void remove(int row) {
    int next = table.next(row);
    int previous = table.previous(row);
    if (previous == RowStorage.NONE) {
      return;
    }
    if (previous < RowStorage.NONE) {
      heads[-2 - previous] = next;
    } else {
      table.links(previous, next, table.previous(previous));
    }
    if (next != RowStorage.NONE) {
      table.links(next, table.next(next), previous);
    }
    table.links(row, RowStorage.NONE, RowStorage.NONE);
  }

  /** Replaces a moved client's row and keeps its position in the wheel. */
  public void moved(int from, int to) {
    int next = table.next(from);
    int previous = table.previous(from);
    table.links(to, next, previous);
    if (previous < RowStorage.NONE) {
      heads[-2 - previous] = to;
    } else if (previous != RowStorage.NONE) {
      table.links(previous, to, table.previous(previous));
    }
    if (next != RowStorage.NONE) {
      table.links(next, table.next(next), to);
    }
    table.links(from, RowStorage.NONE, RowStorage.NONE);
  }

  /**
   * Fires expired deadlines.
   *
   * @param budget maximum number of rows to examine; the rest wait for the next call
   * @return the number of rows examined
   */
  public int advance(long nowNanos, int budget, Due due) {
    target = Math.max(0, nowNanos - startNanos) / tickNanos;
    int seen = fire(nowNanos, budget, due);
    while (tick < target && seen < budget) {
      tick++;
      for (int level = LEVELS - 1; level > 0; level--) {
        handDown(level);
      }
      moveToFiring((int) (tick & MASK));
      seen += fire(nowNanos, budget - seen, due);
    }
    return seen;
  }

  /** Returns how far the last {@link #advance} stayed behind its time, for lack of budget. */
  public long lagNanos() {
    return (target - tick) * tickNanos;
  }

  private int fire(long nowNanos, int budget, Due due) {
    int seen = 0;
    for (int row = heads[FIRING]; row != RowStorage.NONE && seen < budget; row = heads[FIRING]) {
      seen++;
      remove(row);
      if (table.deadline(row) - nowNanos <= 0) {
        due.onDue(row);
      } else {
        schedule(row);
      }
    }
    return seen;
  }

  /** Moves this tick's slot to the firing list, which must be empty. */
  private void moveToFiring(int bucket) {
    int row = heads[bucket];
    if (row != RowStorage.NONE) {
      heads[bucket] = RowStorage.NONE;
      heads[FIRING] = row;
      table.links(row, table.next(row), headMark(FIRING));
    }
  }

  private void handDown(int level) {
    long now = tick >>> (BITS * level);
    if ((tick & (1L << (BITS * level)) - 1) == 0) {
      // This slot is now current, so cascade all of its remaining rows.
      handDown(level * SLOTS + (int) (now & MASK), Integer.MAX_VALUE);
    }
    int share = Math.max(HANDED_DOWN_MIN, table.size() >>> HANDED_DOWN_SHIFT);
    handDown(level * SLOTS + (int) (now + 1 & MASK), share);
  }

  private void handDown(int bucket, int budget) {
    int row = heads[bucket];
    for (int n = 0; n < budget && row != RowStorage.NONE; n++) {
      remove(row);
      place(row, tick);
      row = heads[bucket];
    }
  }
}
