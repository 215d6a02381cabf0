package io.phial.node.clients;

import io.phial.core.registry.Shard;

/**
 * Beats of datagrams that a shard takes at one instant. With many clients the cost of a beat is the
 * wait for its record; taken together, all records are fetched at the same time. Belongs to the
 * thread of its shard.
 */
final class ShardBeatBatch {
  /** Beats taken together at most. */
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
   * Gives the beats to the shard, in the order in which they were added, and starts anew.
   *
   * @return how many sessions are not known there; {@link #session} and {@link #sequence} tell
   *     them, {@link #known} and {@link #row} the others, until the next beat is added
   */
  int take(Shard shard, long nowNanos) {
    // Whatever goes wrong below must not keep these beats here: the next ones need their place.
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
