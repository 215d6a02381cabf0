package io.phial.protocol;

/**
 * The line that sets a connected client's interval, such as {@code INTERVAL 2000ms}. Sent only to
 * clients that declared {@code can=interval}.
 */
public final class IntervalLine {
  private static final String WORD = "INTERVAL ";

  private IntervalLine() {}

  /** Encodes the line without a line terminator. */
  public static String encode(int intervalMillis) {
    return WORD + intervalMillis + "ms";
  }

  /** Returns the interval in milliseconds, or 0 if this is not a valid interval line. */
  public static int decode(String line) {
    long millis = line.startsWith(WORD) ? BeatLine.millis(line.substring(WORD.length())) : 0;
    return millis > 0 && ClientIds.isInterval(millis) ? (int) millis : 0;
  }
}
