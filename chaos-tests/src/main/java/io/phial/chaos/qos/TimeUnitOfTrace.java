package io.phial.chaos.qos;

import java.util.Locale;
import java.util.stream.Stream;

/** The time unit of a recorded trace. */
enum TimeUnitOfTrace {
  NS("nanoseconds", 0, "ns|nanos"),
  US("microseconds", 3, "us|micros"),
  MS("milliseconds", 6, "ms|millis"),
  S("seconds", 9, "_s|seconds");

  final String label;

  /** The unit is 10 to this power of nanoseconds. */
  final int exponent;

  private final String endings;

  TimeUnitOfTrace(String label, int exponent, String endings) {
    this.label = label;
    this.exponent = exponent;
    this.endings = endings;
  }

  String suffix() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the unit in which a column's name ends, or the fallback. */
  static TimeUnitOfTrace endOf(String column, TimeUnitOfTrace fallback) {
    return Stream.of(values())
        .filter(unit -> column.strip().matches("(?i).*(" + unit.endings + ")"))
        .findFirst()
        .orElse(fallback);
  }
}
