package io.phial.common;

import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.MINUTE;
import static io.phial.common.Nanos.SECOND;

import java.math.BigDecimal;
import java.time.Duration;

/** Writes durations for people: {@code 250ms}, {@code 1.5s}, {@code 5m}, {@code 2h30m}. */
public final class DurationText {
  private DurationText() {}

  /** Writes a configured duration, without rounding. */
  public static String exact(long nanos) {
    return exact(Duration.ofNanos(nanos));
  }

  /** Writes a configured duration, without rounding. */
  public static String exact(Duration duration) {
    if (duration.isNegative()) {
      return "-" + exact(duration.negated());
    }
    if (duration.toSeconds() == 0) {
      return duration.isZero() ? "0s" : part(duration.toNanos(), 6, "ms");
    }
    return part(duration.toDays(), 0, "d")
        + part(duration.toHoursPart(), 0, "h")
        + part(duration.toMinutesPart(), 0, "m")
        + part(duration.toSecondsPart() * SECOND + duration.toNanosPart(), 9, "s");
  }

  /** Writes a measured duration with at most two decimals or two units. */
  public static String rounded(long nanos) {
    long step = step(Math.abs(nanos));
    return exact(Duration.ofNanos(step).multipliedBy(Math.round(nanos / (double) step)));
  }

  private static long step(long nanos) {
    if (nanos < SECOND) {
      return nanos < 10 * MILLI ? MILLI / 100 : MILLI;
    }
    if (nanos < HOUR) {
      return nanos < MINUTE ? SECOND / 100 : SECOND;
    }
    return nanos < DAY ? MINUTE : HOUR;
  }

  private static String part(long count, int decimals, String unit) {
    return count == 0
        ? ""
        : BigDecimal.valueOf(count, decimals).stripTrailingZeros().toPlainString() + unit;
  }
}
