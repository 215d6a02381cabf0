package io.phial.core.table;

import io.phial.phi.model.PhiModel;
import java.util.Arrays;

/**
 * Stores a 64-byte row for each client in pages of primitive arrays, so growth copies no rows and
 * the garbage collector has nothing to trace. Allocation uses the lowest page with room, so the
 * highest pages empty first. Empty pages are freed immediately, except for one spare. Operations
 * take constant time, except that {@link #allocate} scans one bit per page and may zero one page.
 *
 * <p>Longs of a row, sizes in bits: 0 to 3 arrival estimate; 4 deadline; 5 flags (20), sequence
 * (16), beats (28); 6 session (32), id reference (32); 7 timing wheel links: next (32), previous
 * (32).
 */
@SuppressWarnings("ReferenceEquality") // NO_PAGE is a sentinel.
public final class RowStorage {
  /** The one flag that the storage itself sets. */
  public static final int IN_USE_FLAG = 1 << 14;

  public static final int NONE = -1;

  /** Word of a row that holds flags, sequence and beats. */
  public static final int COUNTERS = 5;

  /** Bits below the flags in {@link #COUNTERS}. */
  public static final int FLAGS_SHIFT = 44;

  /** Bits below the sequence in {@link #COUNTERS}. */
  public static final int SEQUENCE_SHIFT = 28;

  /** The beat count saturates at this value. */
  public static final long BEATS_MAX = (1L << SEQUENCE_SHIFT) - 1;

  public static final int PAGE_BITS = 12;
  public static final int PAGE_ROWS = 1 << PAGE_BITS;

  private static final int WORDS = 8;
  private static final int DEADLINE = PhiModel.WORDS;
  private static final int IDENTITY = 6;
  private static final int LINKS = 7;
  private static final long LOW = 0xFFFF_FFFFL;
  private static final long IN_USE = (long) IN_USE_FLAG << FLAGS_SHIFT;
  private static final long SEQUENCE_MASK = 0xFFFFL << SEQUENCE_SHIFT;
  private static final long[] NO_PAGE = new long[0];

  private final int rowsMax;
  private long[][] pages = {NO_PAGE};
  // Per page: the head of the free list, the first never-used row, and the number of rows in use.
  private int[] free = {NONE};
  private int[] fresh = {0};
  private int[] inUse = {0};
  private long[] withRoom = {0};
  private int top;
  private int held;
  private int spare = NONE;
  private int size;

  // Never read. Stops the JIT from eliminating the reads in touch().
  @SuppressWarnings("UnusedVariable")
  private long touched;

  public RowStorage(int rowsMax) {
    this.rowsMax = rowsMax;
  }

  public int size() {
    return size;
  }

  /** Returns an exclusive upper bound of the rows in use. */
  public int rowsBound() {
    return top << PAGE_BITS;
  }

  /** Returns the number of rows in allocated pages. */
  public long rowsHeld() {
    return (long) held << PAGE_BITS;
  }

  /** The highest page that holds rows, or {@link #NONE}. */
  public int highestPage() {
    return top - 1;
  }

  /** The rows of a page that are in use. */
  public int inUse(int page) {
    return inUse[page];
  }

  /** Allocates a zeroed row, or returns {@link #NONE} if the storage is full. */
  public int allocate() {
    if (size >= rowsMax) {
      return NONE;
    }
    int page = lowestWithRoom();
    if (page == NONE) {
      page = addPage();
    }
    int row = free[page];
    if (row != NONE) {
      free[page] = next(row);
    } else {
      row = (page << PAGE_BITS) + fresh[page]++;
    }
    if (++inUse[page] == PAGE_ROWS) {
      withRoom[page >>> 6] &= ~(1L << page);
    }
    if (page == spare) {
      spare = NONE;
    }
    Arrays.fill(page(row), at(row), at(row) + WORDS, 0);
    flags(row, IN_USE_FLAG);
    links(row, NONE, NONE);
    size++;
    return row;
  }

  private int lowestWithRoom() {
    for (int i = 0; i < withRoom.length; i++) {
      if (withRoom[i] != 0) {
        return (i << 6) + Long.numberOfTrailingZeros(withRoom[i]);
      }
    }
    return NONE;
  }

  private int addPage() {
    int page = 0;
    while (page < pages.length && pages[page] != NO_PAGE) {
      page++;
    }
    if (page == pages.length) {
      moreSlots(page * 2);
    }
    pages[page] = new long[PAGE_ROWS * WORDS];
    free[page] = NONE;
    fresh[page] = 0;
    withRoom[page >>> 6] |= 1L << page;
    top = Math.max(top, page + 1);
    held++;
    return page;
  }

  private void moreSlots(int slots) {
    int before = pages.length;
    pages = Arrays.copyOf(pages, slots);
    Arrays.fill(pages, before, slots, NO_PAGE);
    free = Arrays.copyOf(free, slots);
    fresh = Arrays.copyOf(fresh, slots);
    inUse = Arrays.copyOf(inUse, slots);
    withRoom = Arrays.copyOf(withRoom, (slots + 63) >>> 6);
  }

  public void release(int row) {
    int page = row >>> PAGE_BITS;
    flags(row, 0);
    links(row, free[page], NONE);
    free[page] = row;
    size--;
    withRoom[page >>> 6] |= 1L << page;
    if (--inUse[page] == 0) {
      emptied(page);
    }
  }

  /** Keeps the lowest empty page, so that a client that comes and goes does not churn pages. */
  private void emptied(int page) {
    if (spare == NONE) {
      spare = page;
    } else {
      int higher = Math.max(spare, page);
      spare = Math.min(spare, page);
      giveBack(higher);
    }
  }

  public void releaseSpare() {
    if (spare != NONE) {
      giveBack(spare);
      spare = NONE;
    }
  }

  private void giveBack(int gone) {
    pages[gone] = NO_PAGE;
    withRoom[gone >>> 6] &= ~(1L << gone);
    held--;
    while (top > 0 && pages[top - 1] == NO_PAGE) {
      top--;
    }
  }

  /** Copies a row to a newly allocated one, except for its timing wheel links. */
  public void copy(int from, int to) {
    System.arraycopy(page(from), at(from), page(to), at(to), LINKS);
  }

  public boolean isInUse(int row) {
    // The unsigned shift also puts negative rows out of range.
    if (row >>> PAGE_BITS >= pages.length) {
      return false;
    }
    long[] page = page(row);
    return page != NO_PAGE && (page[at(row) + COUNTERS] & IN_USE) != 0;
  }

  /**
   * Prefetches rows with independent reads, so that the CPU overlaps the cache misses. Each row
   * spans two cache lines.
   *
   * @return how many of the rows are in use
   */
  public int touch(int[] rows, int count) {
    int inUse = 0;
    long first = 0;
    for (int i = 0; i < count; i++) {
      if (isInUse(rows[i])) {
        inUse++;
        first |= page(rows[i])[at(rows[i]) + IDENTITY];
      }
    }
    touched = first;
    return inUse;
  }

  /**
   * Makes sure that a row is in use.
   *
   * @throws IllegalArgumentException when it is not
   */
  public void check(int row) {
    if (!isInUse(row)) {
      throw new IllegalArgumentException("row must be in use, was " + row);
    }
  }

  /** The array that holds a row; its estimate starts at {@link #at}. */
  public long[] page(int row) {
    return pages[row >>> PAGE_BITS];
  }

  public int at(int row) {
    return (row & (PAGE_ROWS - 1)) * WORDS;
  }

  public long deadline(int row) {
    return page(row)[at(row) + DEADLINE];
  }

  public void deadline(int row, long nanos) {
    page(row)[at(row) + DEADLINE] = nanos;
  }

  public int flags(int row) {
    return (int) (page(row)[at(row) + COUNTERS] >>> FLAGS_SHIFT);
  }

  public void flags(int row, int flags) {
    long[] page = page(row);
    int i = at(row) + COUNTERS;
    page[i] = (page[i] & ~(-1L << FLAGS_SHIFT)) | (long) flags << FLAGS_SHIFT;
  }

  public int sequence(int row) {
    return (int) (page(row)[at(row) + COUNTERS] >>> SEQUENCE_SHIFT) & 0xFFFF;
  }

  public void sequence(int row, int sequence) {
    long[] page = page(row);
    int i = at(row) + COUNTERS;
    page[i] = (page[i] & ~SEQUENCE_MASK) | (sequence & 0xFFFFL) << SEQUENCE_SHIFT;
  }

  public long beats(int row) {
    return page(row)[at(row) + COUNTERS] & BEATS_MAX;
  }

  public int session(int row) {
    return (int) (page(row)[at(row) + IDENTITY] >>> 32);
  }

  public int idReference(int row) {
    return (int) page(row)[at(row) + IDENTITY];
  }

  public void identity(int row, int session, int idReference) {
    page(row)[at(row) + IDENTITY] = (long) session << 32 | (idReference & LOW);
  }

  public int next(int row) {
    return (int) (page(row)[at(row) + LINKS] >>> 32);
  }

  public int previous(int row) {
    return (int) page(row)[at(row) + LINKS];
  }

  public void links(int row, int next, int previous) {
    page(row)[at(row) + LINKS] = (long) next << 32 | (previous & LOW);
  }
}
