package io.phial.client;

import java.util.ArrayDeque;

/** The unacknowledged beats of one connection. Acks arrive in order. */
final class UnacknowledgedBeats {
  private static final int BEATS_MAX = 16;

  private final ArrayDeque<Long> sentNanos = new ArrayDeque<>();
  // The number of beats already reported as late.
  private int told;
  // Acks remaining until the durable report is acknowledged; 0 if none is pending.
  private int acksToDurableReport;

  /** Resets the state for a new connection. */
  void clear() {
    sentNanos.clear();
    told = 0;
    acksToDurableReport = 0;
  }

  boolean isEmpty() {
    return sentNanos.isEmpty();
  }

  /** True if sending should stop because too many beats are unacknowledged. */
  boolean isFull() {
    return sentNanos.size() >= BEATS_MAX;
  }

  void add(long nowNanos) {
    sentNanos.add(nowNanos);
  }

  /** Marks the next line as the durable report, unless an earlier line has the mark. */
  void markDurableReport() {
    acksToDurableReport = acksToDurableReport > 0 ? acksToDurableReport : sentNanos.size() + 1;
  }

  void unmarkDurableReport() {
    acksToDurableReport = 0;
  }

  /** Records an ack. Returns the round-trip time, or -1 if no beat is pending. */
  long acked(long nowNanos) {
    Long sent = sentNanos.poll();
    if (sent == null) {
      return -1;
    }
    told = Math.max(0, told - 1);
    return nowNanos - sent;
  }

  /** True if the latest ack was for the durable report. Call once per ack. */
  boolean wasDurableReport() {
    return acksToDurableReport > 0 && --acksToDurableReport == 0;
  }

  /** True once for each beat that is late. */
  boolean isLate(long timeoutNanos, long nowNanos) {
    boolean late = told < sentNanos.size() && nowNanos - dueNanos(timeoutNanos, nowNanos) >= 0;
    told += late ? 1 : 0;
    return late;
  }

  /** Returns when the oldest beat times out, or {@code otherwiseNanos} if none is pending. */
  long waitedNanos(long timeoutNanos, long otherwiseNanos) {
    Long oldest = sentNanos.peek();
    return oldest == null ? otherwiseNanos : oldest + timeoutNanos;
  }

  /** Returns when the next beat becomes late, or {@code otherwiseNanos} if none will. */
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
