package io.phial.node.config;

import io.phial.common.Nanos;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations such as {@code 10ms}, {@code 1.5s} and {@code 2h30m}. */
public final class Durations {
  // Limits the number of digits. parse() still checks for overflow.
  private static final Pattern FORM =
      Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,9})?)(ns|us|ms|s|m|h|d)");

  private Durations() {}

  /**
   * Parses one or more numbers, each with a unit.
   *
   * @throws IllegalArgumentException if the text is malformed or overflows a long of nanoseconds
   */
  public static Duration parse(String text) {
    Matcher matcher = FORM.matcher(text);
    BigDecimal nanos = BigDecimal.ZERO;
    do {
      if (!matcher.lookingAt()) {
        throw new IllegalArgumentException(
            "duration must be a number with ns, us, ms, s, m, h or d, was " + text);
      }
      nanos = nanos.add(new BigDecimal(matcher.group(1)).multiply(unitNanos(matcher.group(2))));
      matcher.region(matcher.end(), text.length());
    } while (matcher.regionStart() < text.length());
    try {
      return Duration.ofNanos(nanos.longValueExact());
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException("duration must be whole nanoseconds, was " + text, e);
    }
  }

  private static BigDecimal unitNanos(String unit) {
    return BigDecimal.valueOf(
        switch (unit) {
          case "ns" -> 1L;
          case "us" -> 1_000L;
          case "ms" -> Nanos.MILLI;
          case "s" -> Nanos.SECOND;
          case "m" -> Nanos.MINUTE;
          case "h" -> Nanos.HOUR;
          case "d" -> Nanos.DAY;
          default -> throw new IllegalArgumentException("no such unit: " + unit);
        });
  }
}
