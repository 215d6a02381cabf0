package io.phial.chaos.qos;

import java.util.PriorityQueue;
import java.util.function.IntToLongFunction;

/**
 * Tracks suspicions for detectors that share statistics. Deadlines can move while a client is
 * silent, so each is rechecked when due, as in a shard. Later statistics never revoke a suspicion.
 */
final class Suspicions {
  /** The deadline that follows a given beat of a client. */
  private record Deadline(long atNanos, int client, long beat) implements Comparable<Deadline> {
    @Override
    public int compareTo(Deadline other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Integer.compare(client, other.client);
    }
  }

  private final PriorityQueue<Deadline> deadlines = new PriorityQueue<>();
  private final long[] beats;
  private final long[] sinceNanos;
  private final boolean[] isSuspect;

  Suspicions(int clients) {
    beats = new long[clients];
    sinceNanos = new long[clients];
    isSuspect = new boolean[clients];
  }

  /** Records a beat and the next deadline. */
  void heard(int client, long deadlineNanos) {
    beats[client]++;
    isSuspect[client] = false;
    deadlines.add(new Deadline(deadlineNanos, client, beats[client]));
  }

  /**
   * Processes the deadlines that are due.
   *
   * @param deadlineNanos returns a client's current deadline
   */
  void pass(long nowNanos, IntToLongFunction deadlineNanos) {
    while (!deadlines.isEmpty() && deadlines.peek().atNanos <= nowNanos) {
      Deadline due = deadlines.remove();
      if (due.beat != beats[due.client]) {
        continue;
      }
      long moved = deadlineNanos.applyAsLong(due.client);
      if (moved > due.atNanos) {
        deadlines.add(new Deadline(moved, due.client, due.beat));
      } else {
        isSuspect[due.client] = true;
        sinceNanos[due.client] = due.atNanos;
      }
    }
  }

  boolean isSuspect(int client) {
    return isSuspect[client];
  }

  /** When the suspicion of a suspected client began. */
  long sinceNanos(int client) {
    return sinceNanos[client];
  }
}
