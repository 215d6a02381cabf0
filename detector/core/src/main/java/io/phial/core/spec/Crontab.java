package io.phial.core.spec;

import static io.phial.common.Bounds.check;
import static io.phial.core.spec.ClockPattern.has;
import static io.phial.core.spec.RunGaps.CYCLE_DAYS;

import io.phial.protocol.ClientIds;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A cron expression of five fields in a time zone, with the rules of Vixie cron; see crontab(5) and
 * cron(8). It also reads what only Kubernetes accepts: {@code ?} for a star, and {@code 5/10} for a
 * range to the end. Immutable.
 */
final class Crontab implements RunTimes, ClockPattern {
  private static final int DAY_MINUTES = 24 * 60;

  /** No change of daylight saving time moves the clocks further. */
  private static final int SHIFT_MINUTES_MAX = 120;

  private static final String BOUND = "five fields such as 0 3 * * 1-5";
  private static final Pattern BLANKS = Pattern.compile("[ \\t]+");
  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@hourly", "0 * * * *",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@weekly", "0 0 * * 0",
          "@monthly", "0 0 1 * *",
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *");

  private final String expression;
  private final ZoneClock clock;
  private final List<String> ambiguities = new ArrayList<>();

  // One bit for each value of a field.
  private final long minutes;
  private final long hours;
  private final long days;
  private final long months;
  private final long weekdays;

  /** If neither day field starts with a star, one of them is enough. */
  private final boolean isEitherDay;

  /** A fixed time runs once when the clocks change. Any other runs whenever the clock shows it. */
  private final boolean isFixedTime;

  private final RunGaps gaps;

  /** Throws {@link IllegalArgumentException} with a message for the user. */
  Crontab(String expression, ZoneId zone) {
    this.expression = expression;
    this.clock = new ZoneClock(zone);
    require(expression.length() <= Cron.CHARS_MAX, "at most " + Cron.CHARS_MAX + " characters");
    String text = NICKNAMES.getOrDefault(expression, expression).toLowerCase(Locale.ROOT);
    String[] words = BLANKS.split(text, -1);
    require(words.length == 5, BOUND);
    minutes = bits(CrontabField.MINUTE, words[0]);
    hours = bits(CrontabField.HOUR, words[1]);
    days = bits(CrontabField.DAY, words[2]);
    months = bits(CrontabField.MONTH, words[3]);
    long week = bits(CrontabField.WEEKDAY, words[4]);
    weekdays = week | (week & 1) << 7;
    isFixedTime = !isStar(words[0]) && !isStar(words[1]);
    isEitherDay = !isStar(words[2]) && !isStar(words[4]);
    gaps = RunGaps.ofCycle(List.of(this));
    if (gaps.secondsMax() == 0) {
      requireUnambiguous();
    }
    require(gaps.secondsMax() > 0, "due on a date that exists");
  }

  private static boolean isStar(String field) {
    return field.startsWith("*") || field.startsWith("?");
  }

  private long bits(CrontabField field, String word) {
    try {
      return field.bits(word, ambiguities::add);
    } catch (IllegalArgumentException e) {
      requireUnambiguous(); // It comes first, and may be the cause.
      throw refusal(String.valueOf(e.getMessage()));
    }
  }

  /** See {@link Cron#requireUnambiguous}. */
  void requireUnambiguous() {
    if (!ambiguities.isEmpty()) {
      throw refusal(ambiguities.getFirst());
    }
  }

  private IllegalArgumentException refusal(String fault) {
    return new IllegalArgumentException(
        "cron must be " + BOUND + ", was " + ClientIds.printable(expression) + ": " + fault);
  }

  private void require(boolean holds, String bound) {
    if (!holds) {
      check(false, "cron", bound, ClientIds.printable(expression));
    }
  }

  @Override
  public boolean hasMonth(int year, int month) {
    return has(months, month);
  }

  @Override
  public long days(int length, int firstWeekday) {
    long onWeekdays = ClockPattern.daysOn(weekdays, firstWeekday);
    return ClockPattern.allDays(length) & (isEitherDay ? days | onWeekdays : days & onWeekdays);
  }

  @Override
  public long hours() {
    return hours;
  }

  @Override
  public long minutes() {
    return minutes;
  }

  @Override
  public long seconds() {
    return 1;
  }

  @Override
  public RunGaps gaps() {
    return gaps;
  }

  @Override
  public ZoneClock clock() {
    return clock;
  }

  private boolean isRunDay(long epochDay) {
    LocalDate date = LocalDate.ofEpochDay(epochDay);
    boolean isDay = has(days, date.getDayOfMonth());
    boolean isWeekday = has(weekdays, date.getDayOfWeek().getValue());
    return has(months, date.getMonthValue())
        && (isEitherDay ? isDay || isWeekday : isDay && isWeekday);
  }

  private boolean isRunTime(long minuteOfDay) {
    return has(hours, minuteOfDay / 60) && has(minutes, minuteOfDay % 60);
  }

  @Override
  public long nextMillis(long afterMillis) {
    long offsetSeconds = clock.at(afterMillis).getOffset().getTotalSeconds();
    // Minutes count the zone's clock. When it goes back, an earlier one may come later.
    long minute = Math.floorDiv(afterMillis + offsetSeconds * 1000, 60_000) - SHIFT_MINUTES_MAX;
    long end = minute + (CYCLE_DAYS + 1L) * DAY_MINUTES;
    long next = end * 60_000;
    for (; minute <= end; minute++) {
      int ofDay = Math.floorMod(minute, DAY_MINUTES);
      if (ofDay == 0 && !isRunDay(Math.floorDiv(minute, DAY_MINUTES))) {
        minute += DAY_MINUTES - 1;
      } else if (isRunTime(ofDay) && isRunDay(Math.floorDiv(minute, DAY_MINUTES))) {
        long millis = runMillis(minute, afterMillis);
        if (millis > afterMillis) {
          next = Math.min(next, millis);
          end = Math.min(end, minute + SHIFT_MINUTES_MAX);
        }
      }
    }
    return next;
  }

  @Override
  public long countRuns(long afterMillis, long lastMillis) {
    return countMinutes(afterMillis / 60_000, lastMillis / 60_000);
  }

  /**
   * Counts the runs after one Unix minute, up to and including another. It takes whole hours at
   * once, and single minutes only where the clocks change.
   */
  private long countMinutes(long afterMinute, long lastMinute) {
    long range = lastMinute - afterMinute;
    long offset = offsetMinutes(lastMinute);
    // Within a week, the clocks do not change and change back.
    boolean isPlain =
        range <= 7 * DAY_MINUTES && offset == offsetMinutes(afterMinute - SHIFT_MINUTES_MAX);
    if (!isPlain && range > 1) {
      long middle = afterMinute + range / 2;
      return countMinutes(afterMinute, middle) + countMinutes(middle, lastMinute);
    }
    long last = lastMinute + offset;
    long minute = afterMinute + Math.min(offset, offsetMinutes(afterMinute)) + 1;
    long count = 0;
    for (long step; range > 0 && minute <= last; minute += step) {
      step = isPlain ? Math.min(60 - minute % 60, last + 1 - minute) : 1;
      int runs = Long.bitCount((minutes >>> (minute % 60)) & ((1L << step) - 1));
      if (runs > 0 && has(hours, minute / 60 % 24) && isRunDay(minute / DAY_MINUTES)) {
        if (isPlain) {
          count += runs;
        } else if (runMillis(minute, afterMinute * 60_000) == lastMinute * 60_000) {
          return 1;
        }
      }
    }
    return count;
  }

  private long offsetMinutes(long epochMinute) {
    return clock.at(epochMinute * 60_000).getOffset().getTotalSeconds() / 60;
  }

  /** Returns when a minute of the zone's clock runs. Of two runs, prefers one after the time. */
  private long runMillis(long minute, long afterMillis) {
    ZonedDateTime time = clock.shown(minute * 60);
    for (long later = minute + 1; time == null && isFixedTime; later++) {
      time = clock.shown(later * 60);
    }
    if (time == null) {
      return afterMillis;
    }
    boolean isOver = !isFixedTime && time.toEpochSecond() * 1000 <= afterMillis;
    return (isOver ? time.withLaterOffsetAtOverlap() : time).toEpochSecond() * 1000;
  }
}
