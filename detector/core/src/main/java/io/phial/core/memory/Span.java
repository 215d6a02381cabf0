package io.phial.core.memory;

import static io.phial.common.Bounds.check;

/** The rows of one stream from one number to another, both included. */
public record Span(long stream, long first, long last) {
  /** Throws {@link IllegalArgumentException} unless it names at least one row. */
  public Span {
    check(first >= 1 && first <= last && last < 1L << 53, "span", "ascending from 1", first);
  }

  /** Returns the span of one row. */
  public static Span of(Row row) {
    return new Span(row.stream(), row.number(), row.number());
  }

  /** Returns the lane of its stream. */
  public Lane lane() {
    return Lane.of(stream);
  }

  /** Returns this span, cut off after a number. */
  public Span until(long number) {
    return new Span(stream, first, number);
  }
}
