package io.phial.core.memory;

import java.util.List;

/**
 * Rows on their way to another node or to a backup.
 *
 * @param clock of the sender
 * @param runningMillis of the sender, which gives the ages of the rows
 * @param spans what the batch stands for. Rows that were replaced or pruned are left out.
 */
public record Batch(long clock, long runningMillis, List<Span> spans, List<Row> rows) {
  /** A page ends after this many rows, or after the row that brings it to this many bytes. */
  public static final int ROWS_MAX = 512;

  /** See {@link #ROWS_MAX}. */
  public static final int BYTES_MAX = 512 << 10;

  /** Rejects missing values, since a batch may come from another node. */
  public Batch {
    spans = List.copyOf(spans);
    rows = List.copyOf(rows);
  }
}
