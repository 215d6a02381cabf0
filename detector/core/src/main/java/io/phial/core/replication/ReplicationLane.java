package io.phial.core.replication;

/**
 * One of the streams in which rows are replicated. Each process numbers its rows in three streams,
 * so that a flood of verdicts holds up nothing else. The order gives the last two bits of a
 * stream's id, and the order in which rows are copied.
 */
public enum ReplicationLane {
  /** The latest state of something. A newer row about the same thing replaces it. */
  FACTS,
  /** Runs, alerts, changes by operators, and what happened to Phial itself. */
  HISTORY,
  /** The history of verdicts, and the states of services. One row can be both. */
  VERDICTS;

  private static final ReplicationLane[] ALL = values();

  /** Returns the lane of a stream. One that only a later version knows is kept like verdicts. */
  public static ReplicationLane of(long stream) {
    return ALL[(int) Math.min(stream & 3, ALL.length - 1)];
  }

  /** Returns a process's stream in this lane. It is small enough for a number in JavaScript. */
  @SuppressWarnings("EnumOrdinal") // The order is part of the format.
  public long stream(long random) {
    return (random >>> 14 << 2) + ordinal();
  }
}
