package io.phial.core.replication;

import static io.phial.common.Bounds.check;

/** The rows of one stream from one number to another, both included. */
public record SequenceRange(long stream, long first, long last) {
  /** Throws {@link IllegalArgumentException} unless it names at least one row. */
  public SequenceRange {
    check(first >= 1 && first <= last && last < 1L << 53, "span", "ascending from 1", first);
  }

  /** Returns the span of one row. */
  public static SequenceRange of(Row row) {
    return new SequenceRange(row.stream(), row.number(), row.number());
  }

  /** Returns the lane of its stream. */
  public ReplicationLane lane() {
    return ReplicationLane.of(stream);
  }

  /** Returns this span, cut off after a number. */
  public SequenceRange until(long number) {
    return new SequenceRange(stream, first, number);
  }
}
