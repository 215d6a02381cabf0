package io.phial.client;

import java.util.ArrayDeque;

/** The beats of one connection that wait for their acks, which come in the same order. */
final class UnacknowledgedBeats {
  private static final int BEATS_MAX = 16;

  private final ArrayDeque<Long> sentNanos = new ArrayDeque<>();
  // How many of them were already told to be late.
  private int told;
  // The ack of an announcement comes after so many; 0 for none.
  private int acksToAnnouncement;

  /** The connection is another one. */
  void clear() {
    sentNanos.clear();
    told = 0;
    acksToAnnouncement = 0;
  }

  boolean isEmpty() {
    return sentNanos.isEmpty();
  }

  /** Beyond this nothing more is sent: nobody reads it. */
  boolean isFull() {
    return sentNanos.size() >= BEATS_MAX;
  }

  void add(long nowNanos) {
    sentNanos.add(nowNanos);
  }

  /** The next beat announces a silence; or none does any more. */
  void announcing(boolean next) {
    acksToAnnouncement = next ? sentNanos.size() + 1 : 0;
  }

  boolean isAnnouncing() {
    return acksToAnnouncement > 0;
  }

  /** An ack came: how long its beat is ago, or -1 when none waits. */
  long acked(long nowNanos) {
    Long sent = sentNanos.poll();
    if (sent == null) {
      return -1;
    }
    told = Math.max(0, told - 1);
    return nowNanos - sent;
  }

  /** True when the ack that just came was that of the announcement. */
  boolean isAnnounced() {
    return acksToAnnouncement > 0 && --acksToAnnouncement == 0;
  }

  /** True once for each beat that is late. */
  boolean isLate(long timeoutNanos, long nowNanos) {
    boolean late = told < sentNanos.size() && nowNanos - dueNanos(timeoutNanos, nowNanos) >= 0;
    told += late ? 1 : 0;
    return late;
  }

  /** When the oldest beat has waited for so long; the other time given if none waits. */
  long waitedNanos(long patienceNanos, long otherwiseNanos) {
    Long oldest = sentNanos.peek();
    return oldest == null ? otherwiseNanos : oldest + patienceNanos;
  }

  /** When the oldest beat that was not yet told to be late becomes so, or the other time given. */
  long dueNanos(long timeoutNanos, long otherwiseNanos) {
    int skip = told;
    for (long sent : sentNanos) {
      if (skip-- == 0) {
        return sent + timeoutNanos;
      }
    }
    return otherwiseNanos;
  }
}
