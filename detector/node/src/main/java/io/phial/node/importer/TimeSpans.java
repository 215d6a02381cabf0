package io.phial.node.importer;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the time spans of systemd.time(7). Unlike Phial's, they have months, and M is not m. */
final class TimeSpans {
  private static final Pattern PART =
      Pattern.compile("(\\d{1,15}(?:\\.\\d{1,9})?|\\.\\d{1,9})\\s*+([a-zA-Zµμ]*+)\\s*+");
  private static final long SECOND_MICROS = 1_000_000;
  private static final long YEAR_MICROS = 31_557_600 * SECOND_MICROS;

  private TimeSpans() {}

  /**
   * Returns a span in whole milliseconds.
   *
   * @param key for the error
   * @throws IllegalArgumentException if it is malformed, or longer than 100 years
   */
  static Duration parse(String key, String text) {
    Matcher part = PART.matcher(text);
    BigDecimal micros = BigDecimal.ZERO;
    do {
      long unit = part.lookingAt() ? unitMicros(part.group(2)) : 0;
      if (unit > 0) {
        micros = micros.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
      }
      if (unit == 0 || micros.compareTo(BigDecimal.valueOf(100 * YEAR_MICROS)) > 0) {
        throw new IllegalArgumentException(
            key + " must be a time span such as 1h 30min, was " + text);
      }
      part.region(part.end(), text.length());
    } while (part.regionStart() < text.length());
    return Duration.ofMillis(micros.longValue() / 1_000);
  }

  private static long unitMicros(String unit) {
    return switch (unit) {
      case "us", "usec", "µs", "μs" -> 1;
      case "ms", "msec" -> 1_000;
      case "", "s", "sec", "second", "seconds" -> SECOND_MICROS;
      case "m", "min", "minute", "minutes" -> 60 * SECOND_MICROS;
      case "h", "hr", "hour", "hours" -> 3_600 * SECOND_MICROS;
      case "d", "day", "days" -> 86_400 * SECOND_MICROS;
      case "w", "week", "weeks" -> 604_800 * SECOND_MICROS;
      case "M", "month", "months" -> YEAR_MICROS / 12;
      case "y", "year", "years" -> YEAR_MICROS;
      default -> 0;
    };
  }
}
