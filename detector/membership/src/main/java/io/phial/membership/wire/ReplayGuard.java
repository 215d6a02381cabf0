package io.phial.membership.wire;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Detects replayed frames. Keeps a sliding window of {@value #WINDOW_BITS} counters for each sender
 * salt (RFC 6479, section 2) and treats anything older as a replay. Beyond {@value #SALTS_MAX}
 * salts, it evicts the least recently used and counts the eviction. Not thread-safe.
 */
public final class ReplayGuard {
  /** How far behind the newest counter a frame may arrive: {@value}. */
  static final int WINDOW_BITS = 1024;

  /** Maximum number of tracked salts: {@value}. */
  static final int SALTS_MAX = 4096;

  // One block more than the window: the newest block is only partly filled.
  private static final int BLOCKS = WINDOW_BITS / Long.SIZE + 1;

  private static final class Window {
    final long[] seen = new long[BLOCKS];
    long highest = -1;
  }

  private final Map<Long, Window> salts = new LinkedHashMap<>(64, 0.75f, true);
  private long forgotten;

  /** True when a frame with this counter was not seen and is not too old to tell. */
  boolean isNew(long salt, long counter) {
    Window window = salts.get(salt);
    if (window == null || counter > window.highest) {
      return true;
    }
    return counter > window.highest - WINDOW_BITS && (word(window, counter) & bit(counter)) == 0;
  }

  /** Records a counter that passed {@link #isNew}. Call only for authenticated frames. */
  void see(long salt, long counter) {
    Window window = salts.get(salt);
    if (window == null) {
      window = new Window();
      salts.put(salt, window);
      forgetOldest();
    }
    if (counter > window.highest) {
      advance(window, counter);
    }
    window.seen[block(counter)] |= bit(counter);
  }

  private void forgetOldest() {
    if (salts.size() > SALTS_MAX) {
      Long oldest = salts.keySet().iterator().next();
      salts.remove(oldest);
      forgotten++;
    }
  }

  private static void advance(Window window, long counter) {
    long from = Math.floorDiv(window.highest, (long) Long.SIZE);
    long to = counter / Long.SIZE;
    for (long block = Math.max(from + 1, to - BLOCKS + 1); block <= to; block++) {
      window.seen[(int) (block % BLOCKS)] = 0;
    }
    window.highest = counter;
  }

  private static long word(Window window, long counter) {
    return window.seen[block(counter)];
  }

  private static int block(long counter) {
    return (int) (counter / Long.SIZE % BLOCKS);
  }

  private static long bit(long counter) {
    return 1L << (counter % Long.SIZE);
  }

  /** Number of tracked salts. */
  public int salts() {
    return salts.size();
  }

  /** Number of salts evicted because the table was full. */
  public long forgotten() {
    return forgotten;
  }
}
