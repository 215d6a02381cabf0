package io.phial.core.spec;

import static io.phial.core.spec.ClockPattern.has;

import java.time.LocalDate;
import java.time.ZoneId;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * One calendar event of systemd.time(7). Bit n of a field stands for its value n.
 *
 * @param weekdays Monday is 1 and Sunday 7
 * @param years null for every year. Nobody changes it.
 * @param isFromEnd whether day 1 is the month's last, day 2 the one before, and so on
 * @param zone null if the event names none
 */
record CalendarEvent(
    long weekdays,
    @Nullable BitSet years,
    long months,
    long monthDays,
    boolean isFromEnd,
    long hours,
    long minutes,
    long seconds,
    @Nullable ZoneId zone)
    implements ClockPattern {
  /** The years that systemd accepts. */
  static final int YEAR_MIN = 1970;

  static final int YEAR_MAX = 2199;

  @Override
  public boolean hasMonth(int year, int month) {
    return has(months, month) && (years == null || (year >= YEAR_MIN && years.get(year)));
  }

  @Override
  public long days(int length, int firstWeekday) {
    long days = isFromEnd ? Long.reverse(monthDays) >>> (62 - length) : monthDays;
    return days & ClockPattern.allDays(length) & ClockPattern.daysOn(weekdays, firstWeekday);
  }

  boolean hasDate(LocalDate date) {
    int day = date.getDayOfMonth();
    return hasMonth(date.getYear(), date.getMonthValue())
        && has(monthDays, isFromEnd ? date.lengthOfMonth() + 1 - day : day)
        && has(weekdays, date.getDayOfWeek().getValue());
  }
}
