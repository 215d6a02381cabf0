package io.phial.common;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** Counts how much each holder has of a shared resource. Not thread-safe. */
public final class UsageCounts {
  private final Map<String, Long> held = new HashMap<>();
  private long total;

  /** Creates a quota of which nothing is used. */
  public UsageCounts() {}

  /** Adds to a holder's amount. A negative amount gives some back. */
  public void add(String holder, long amount) {
    held.merge(holder, amount, Long::sum);
    held.remove(holder, 0L);
    total += amount;
  }

  /** Returns a holder's amount. */
  public long of(String holder) {
    return held.getOrDefault(holder, 0L);
  }

  /** Returns the sum of all amounts. */
  public long total() {
    return total;
  }

  /** Returns how many holders have any. */
  public int holders() {
    return held.size();
  }

  /** Returns the holder of the most, in linear time. There must be one. */
  public String largest() {
    return Collections.max(held.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /**
   * Returns whether a holder has less than a multiple of the free room. One holder can then take
   * most of the resource, but never all (dynamic thresholds, Choudhury and Hahne 1998).
   */
  public boolean allows(String holder, int multiple, long free) {
    return of(holder) < multiple * free;
  }
}
