package io.phial.core.replication;

import java.util.List;

/**
 * Rows on their way to another node or to a backup.
 *
 * @param clock of the sender
 * @param runningMillis of the sender, which gives the ages of the rows
 * @param ranges what the batch stands for. Rows that were replaced or pruned are left out.
 */
public record RowBatch(long clock, long runningMillis, List<SequenceRange> ranges, List<Row> rows) {
  /** A page ends after this many rows, or after the row that brings it to this many bytes. */
  public static final int ROWS_MAX = 512;

  /** See {@link #ROWS_MAX}. */
  public static final int BYTES_MAX = 512 << 10;

  /** Rejects missing values, since a batch may come from another node. */
  public RowBatch {
    ranges = List.copyOf(ranges);
    rows = List.copyOf(rows);
  }
}
