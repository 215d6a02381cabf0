package io.phial.protocol;

/**
 * Encodes an interval in 10 bits for acknowledgements: {@code unit << 8 | count}, with units of 10
 * ms, 100 ms, 1 s and 10 s. Common intervals are exact; others are rounded down.
 */
public final class IntervalCode {
  /** No interval is specified. */
  public static final int NONE = 0;

  /** The longest interval that fits, in milliseconds: {@value}. */
  public static final int MILLIS_MAX = 2_550_000;

  private IntervalCode() {}

  /** Encodes an interval, or returns {@link #NONE} if it is out of range. */
  public static int encode(int intervalMillis) {
    if (intervalMillis < 10 || intervalMillis > MILLIS_MAX) {
      return NONE;
    }
    int unit = 0;
    int count = intervalMillis / 10;
    while (count > 255) {
      unit++;
      count = intervalMillis / millisOf(unit);
    }
    return unit << 8 | count;
  }

  /** Decodes the lowest 10 bits; 0 for {@link #NONE} and for every other code with count 0. */
  public static int decode(int code) {
    return (code & 0xff) * millisOf(code >> 8 & 3);
  }

  private static int millisOf(int unit) {
    return switch (unit) {
      case 0 -> 10;
      case 1 -> 100;
      case 2 -> 1_000;
      default -> 10_000;
    };
  }
}
