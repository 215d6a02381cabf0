package io.phial.protocol;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The line that carries {@link CheckResults}, such as {@code CHECKS count=120 failed=5
 * period=1000ms reason=port 80 answers 503}.
 */
public final class ChecksLine {
  private static final Pattern LINE =
      Pattern.compile(
          "CHECKS count=([0-9]{1,18}) failed=([0-9a-f]{1,16}) period=(\\S+)(?: reason=(.*))?");

  private ChecksLine() {}

  /** Encodes the line without a line terminator. */
  public static String encode(CheckResults results) {
    return encode(
        Long.toString(results.count()),
        Long.toHexString(results.failed()),
        results.periodMillis() + "ms",
        results.cause());
  }

  /** Puts a line together from values that have not been checked. */
  public static String encode(String count, String failed, String period, String cause) {
    String reason = LineParser.reason(cause);
    String numbers = "CHECKS count=" + count + " failed=" + failed + " period=" + period;
    return reason.isEmpty() ? numbers : numbers + " reason=" + reason;
  }

  /** Returns the results in a line, or null if it is invalid. */
  public static @Nullable CheckResults decode(String line) {
    Matcher parts = LINE.matcher(line);
    if (!parts.matches()) {
      return null;
    }
    return validated(
        Long.parseLong(parts.group(1)),
        Long.parseUnsignedLong(parts.group(2), 16),
        BeatLine.millis(parts.group(3)),
        parts.group(4) == null ? "" : parts.group(4));
  }

  /** Returns null if a number is out of range, or if a check has failed before the first one. */
  static @Nullable CheckResults validated(long count, long failed, long millis, String cause) {
    boolean isValid =
        count >= Long.SIZE - Long.numberOfLeadingZeros(failed)
            && millis > 0
            && millis <= BeatCodec.SILENCE_MILLIS_MAX;
    return isValid ? new CheckResults(count, failed, (int) millis, LineParser.reason(cause)) : null;
  }
}
