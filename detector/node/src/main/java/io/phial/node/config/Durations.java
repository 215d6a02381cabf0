package io.phial.node.config;

import io.phial.common.Nanos;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses durations as people type them: {@code 1.5s}, {@code 2h30m}, {@code 90 s}, {@code 2 hours}
 * and ISO 8601's {@code PT5M}. The letter case does not matter. Months and years have no fixed
 * length, and are refused.
 */
public final class Durations {
  // Limits the number of digits. parse() still checks for overflow.
  private static final Pattern FORM = Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,9})?) *([a-z]+) *");

  private Durations() {}

  /**
   * Parses one or more numbers, each with a unit.
   *
   * @throws IllegalArgumentException if the text is malformed or overflows a long of nanoseconds
   */
  public static Duration parse(String text) {
    String lower = text.toLowerCase(Locale.ROOT);
    try {
      boolean isIso = lower.startsWith("p") && !lower.contains("-");
      return Duration.ofNanos(isIso ? Duration.parse(lower).toNanos() : nanos(lower, text));
    } catch (DateTimeParseException e) {
      throw malformed(text);
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException("duration must be whole nanoseconds, was " + text, e);
    }
  }

  private static long nanos(String lower, String text) {
    Matcher matcher = FORM.matcher(lower);
    BigDecimal nanos = BigDecimal.ZERO;
    do {
      long unit = matcher.lookingAt() ? unitNanos(matcher.group(2)) : 0;
      if (unit == 0) {
        throw malformed(text);
      }
      nanos = nanos.add(new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(unit)));
      matcher.region(matcher.end(), lower.length());
    } while (matcher.regionStart() < lower.length());
    return nanos.longValueExact();
  }

  private static IllegalArgumentException malformed(String text) {
    return new IllegalArgumentException(
        "duration must be a number with ns, us, ms, s, m, h or d, was " + text);
  }

  private static long unitNanos(String unit) {
    return switch (unit) {
      case "ns" -> 1L;
      case "us" -> 1_000L;
      case "ms", "msec" -> Nanos.MILLI;
      case "s", "sec", "secs", "second", "seconds" -> Nanos.SECOND;
      case "m", "min", "mins", "minute", "minutes" -> Nanos.MINUTE;
      case "h", "hr", "hrs", "hour", "hours" -> Nanos.HOUR;
      case "d", "day", "days" -> Nanos.DAY;
      case "w", "week", "weeks" -> 7 * Nanos.DAY;
      default -> 0;
    };
  }
}
