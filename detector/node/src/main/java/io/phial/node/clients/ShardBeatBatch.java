package io.phial.node.clients;

import io.phial.core.registry.Shard;

/**
 * A batch of datagram beats with one timestamp. With many clients, memory latency dominates the
 * cost of a beat, and a batch fetches its records in parallel. Confined to its shard's thread.
 */
final class ShardBeatBatch {
  /** Maximum batch size. */
  static final int BEATS_MAX = 64;

  private final int[] sessions = new int[BEATS_MAX];
  private final int[] sequences = new int[BEATS_MAX];
  private final int[] rows = new int[BEATS_MAX];
  private final int[] knownSessions = new int[BEATS_MAX];
  private final int[] unknownSequences = new int[BEATS_MAX];
  private int count;
  private int known;

  /** Adds a beat; there must be room. */
  void add(int session, int sequence) {
    sessions[count] = session;
    sequences[count] = sequence;
    count++;
  }

  boolean isFull() {
    return count == BEATS_MAX;
  }

  /**
   * Passes the beats to the shard in order and resets the batch.
   *
   * @return the number of unknown sessions. Until the next add, {@link #session} and {@link
   *     #sequence} describe them, and {@link #known} and {@link #row} describe the others
   */
  int take(Shard shard, long nowNanos) {
    // Reset first, so that an exception below cannot leave the batch full.
    int added = count;
    count = 0;
    known = 0;
    shard.rowsOfSessions(sessions, rows, added);
    int unknown = 0;
    for (int i = 0; i < added; i++) {
      int session = sessions[i];
      int sequence = sequences[i];
      if (rows[i] == Shard.NONE) {
        sessions[unknown] = session;
        unknownSequences[unknown++] = sequence;
      } else {
        rows[known] = rows[i];
        knownSessions[known] = session;
        sequences[known++] = sequence;
      }
    }
    shard.onBeats(rows, sequences, known, nowNanos);
    return unknown;
  }

  /** How many sessions were known. */
  int known() {
    return known;
  }

  int knownSession(int number) {
    return knownSessions[number];
  }

  int knownSequence(int number) {
    return sequences[number];
  }

  int row(int number) {
    return rows[number];
  }

  int session(int unknown) {
    return sessions[unknown];
  }

  int sequence(int unknown) {
    return unknownSequences[unknown];
  }
}
