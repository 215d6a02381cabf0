package io.phial.node.events;

import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks the sequence numbers seen from one run of a node, to detect duplicates and losses. Only
 * the newest gaps are kept; numbers in older gaps count as seen.
 */
final class SeenSequenceNumbers {
  private static final int GAPS_MAX = 4_096;

  /** The first and the last number of each gap. */
  private final TreeMap<Long, Long> gaps = new TreeMap<>();

  private long highest;

  /** The highest number found in the log. */
  private long logged;

  /** How a number relates to those seen before. */
  enum Sight {
    NEW,
    /** New, but higher ones came before. */
    LATE,
    AGAIN
  }

  /** Records and classifies a number. */
  Sight see(long number) {
    if (number <= highest) {
      return fill(number);
    }
    if (number > highest + 1) {
      put(highest + 1, number - 1);
    }
    highest = number;
    return Sight.NEW;
  }

  private Sight fill(long number) {
    Map.Entry<Long, Long> gap = gaps.floorEntry(number);
    if (gap == null || gap.getValue() < number) {
      return Sight.AGAIN;
    }
    gaps.remove(gap.getKey());
    if (gap.getKey() < number) {
      put(gap.getKey(), number - 1);
    }
    if (number < gap.getValue()) {
      put(number + 1, gap.getValue());
    }
    return Sight.LATE;
  }

  private void put(long first, long last) {
    gaps.put(first, last);
    if (gaps.size() > GAPS_MAX) {
      gaps.pollFirstEntry();
    }
  }

  /**
   * Records that the log reached an already seen number. Returns how many numbers since the
   * previous logged one were never seen. Numbers before the first logged one do not count as lost.
   */
  long missedBefore(long number) {
    if (number <= logged) {
      return 0;
    }
    long missed = logged > 0 ? unseenBetween(logged, number) : 0;
    logged = number;
    return missed;
  }

  /** The highest number found in the log. */
  long logged() {
    return logged;
  }

  /** Counts the unseen numbers between two seen ones. */
  long unseenBetween(long low, long high) {
    long unseen = 0;
    for (Map.Entry<Long, Long> gap : gaps.subMap(low, high).entrySet()) {
      unseen += gap.getValue() - gap.getKey() + 1;
    }
    return unseen;
  }
}
