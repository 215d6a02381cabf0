package io.phial.core.spec;

/** The dates and times of day that an expression names, in no zone. Bit n stands for value n. */
interface ClockPattern {
  /** Returns whether the month, 1 to 12, may have runs. */
  boolean hasMonth(int year, int month);

  /**
   * Returns the days with runs in such a month.
   *
   * @param firstWeekday that of its first day, 1 for Monday to 7 for Sunday
   */
  long days(int length, int firstWeekday);

  long hours();

  long minutes();

  long seconds();

  static boolean has(long bits, long value) {
    return (bits >>> value & 1) != 0;
  }

  /** Returns all days of a month. */
  static long allDays(int length) {
    return ((1L << length) - 1) << 1;
  }

  /** Returns the days 1 to 35 that fall on the weekdays, of which Monday is 1 and Sunday 7. */
  static long daysOn(long weekdays, int firstWeekday) {
    long week = weekdays >>> 1 & 0x7F;
    long first = (week | week << 7) >>> (firstWeekday - 1) & 0x7F;
    return (first | first << 7 | first << 14 | first << 21 | first << 28) << 1;
  }
}
