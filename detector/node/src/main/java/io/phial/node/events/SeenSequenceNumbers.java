package io.phial.node.events;

import java.util.Map;
import java.util.TreeMap;

/**
 * Which numbers of one judge's life were heard or read, so that a second copy of an event is known
 * and a loss is noticed. Bounded: of the gaps only the newest are remembered; numbers in older ones
 * count as read if they ever come.
 */
final class SeenSequenceNumbers {
  private static final int GAPS_MAX = 4_096;

  /** The first and the last number of each gap. */
  private final TreeMap<Long, Long> gaps = new TreeMap<>();

  private long highest;

  /** The highest number found in the log. */
  private long logged;

  /** What a number means. */
  enum Sight {
    NEW,
    /** New, but higher ones came before. */
    LATE,
    AGAIN
  }

  /** Takes a number. */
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
   * The log has come to a number that was seen: how many between it and the one before in the log
   * were never heard of. What came before the first one found there is nobody's loss.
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

  /** How many numbers between two that were seen have not been seen. */
  long unseenBetween(long low, long high) {
    long unseen = 0;
    for (Map.Entry<Long, Long> gap : gaps.subMap(low, high).entrySet()) {
      unseen += gap.getValue() - gap.getKey() + 1;
    }
    return unseen;
  }
}
