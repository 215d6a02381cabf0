package io.phial.core.table;

import java.util.Arrays;

/**
 * A doubly linked list of DEAD and LEFT rows, oldest first, for eviction when the table is full.
 * Links are stored outside the rows and allocated only for pages with such rows. All operations
 * take constant time, though {@link #add} may allocate one page of links.
 */
public final class DeadRowQueue {
  private static final int NONE = RowStorage.NONE;
  private static final int MASK = RowStorage.PAGE_ROWS - 1;
  private static final long LOW = 0xFFFF_FFFFL;
  private static final long[] NO_PAGE = new long[0];

  // Per row: next (32 bits) and previous (32 bits), each plus one so that 0 means none.
  private long[][] links = {NO_PAGE};
  private int[] sizes = {0};
  private int oldest = NONE;
  private int newest = NONE;

  public void add(int row) {
    ensurePage(row >>> RowStorage.PAGE_BITS);
    sizes[row >>> RowStorage.PAGE_BITS]++;
    join(newest, row);
    join(row, NONE);
  }

  @SuppressWarnings("ReferenceEquality") // NO_PAGE is a sentinel.
  private void ensurePage(int page) {
    if (page >= links.length) {
      int before = links.length;
      links = Arrays.copyOf(links, Math.max(page + 1, before * 2));
      Arrays.fill(links, before, links.length, NO_PAGE);
      sizes = Arrays.copyOf(sizes, links.length);
    }
    if (links[page] == NO_PAGE) {
      links[page] = new long[RowStorage.PAGE_ROWS];
    }
  }

  /** The row retired longest ago, or {@link RowStorage#NONE}. */
  public int oldest() {
    return oldest;
  }

  /** Removes a row, which must be in the list. */
  public void remove(int row) {
    join(previous(row), next(row));
    int page = row >>> RowStorage.PAGE_BITS;
    links[page][row & MASK] = 0;
    if (--sizes[page] == 0) {
      links[page] = NO_PAGE;
    }
  }

  /** Replaces a moved client's row and keeps its position in the list. */
  public void moved(int from, int to) {
    int before = previous(from);
    int after = next(from);
    ensurePage(to >>> RowStorage.PAGE_BITS);
    sizes[to >>> RowStorage.PAGE_BITS]++;
    remove(from);
    join(before, to);
    join(to, after);
  }

  /** Makes two rows neighbours; NONE stands for either end of the list. */
  private void join(int before, int after) {
    if (before == NONE) {
      oldest = after;
    } else {
      link(before, previous(before), after);
    }
    if (after == NONE) {
      newest = before;
    } else {
      link(after, before, next(after));
    }
  }

  private void link(int row, int previous, int next) {
    links[row >>> RowStorage.PAGE_BITS][row & MASK] =
        (long) (next + 1) << 32 | (previous + 1 & LOW);
  }

  private int next(int row) {
    return (int) (links[row >>> RowStorage.PAGE_BITS][row & MASK] >>> 32) - 1;
  }

  private int previous(int row) {
    return (int) links[row >>> RowStorage.PAGE_BITS][row & MASK] - 1;
  }
}
