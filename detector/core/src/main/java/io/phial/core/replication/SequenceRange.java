package io.phial.core.replication;

import static io.phial.common.Bounds.check;

/** A range of sequence numbers in one stream of rows, with both ends included. */
public record SequenceRange(long stream, long first, long last) {
  /** Throws {@link IllegalArgumentException} unless it names at least one row. */
  public SequenceRange {
    check(first >= 1 && first <= last && last < 1L << 53, "range", "ascending from 1", first);
  }

  /** Returns the range of one row. */
  public static SequenceRange of(Row row) {
    return new SequenceRange(row.stream(), row.number(), row.number());
  }

  /** Returns the lane of its stream. */
  public ReplicationLane lane() {
    return ReplicationLane.of(stream);
  }

  /** Returns this range, cut off after a number. */
  public SequenceRange until(long number) {
    return new SequenceRange(stream, first, number);
  }
}
