package io.phial.core.spec;

import static io.phial.core.spec.CalendarEvent.YEAR_MAX;
import static io.phial.core.spec.CalendarEvent.YEAR_MIN;
import static io.phial.core.spec.CalendarEventParser.refusal;
import static io.phial.core.spec.ClockPattern.has;
import static io.phial.core.spec.RunGaps.CYCLE_DAYS;
import static io.phial.core.spec.RunGaps.CYCLE_YEARS;
import static io.phial.core.spec.RunGaps.DAY_SECONDS;

import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The runs of a systemd timer: the union of its calendar events, which share a zone. Immutable.
 *
 * <p>A time that the clock skips has no run. A time that it shows twice has one, the first. That is
 * what a timer does that was active before the change, because it counts from its last run.
 */
final class OnCalendar implements RunTimes {
  private static final long CYCLE_SECONDS = (long) CYCLE_DAYS * DAY_SECONDS;
  private static final long NONE = Long.MAX_VALUE;

  /** The core has no clock. So events count as endless if they run in systemd's last 28 years. */
  private static final long LAST_CYCLE_SECOND =
      LocalDate.of(YEAR_MAX + 1 - CYCLE_YEARS, 1, 1).toEpochDay() * DAY_SECONDS - DAY_SECONDS;

  private final List<CalendarEvent> events = new ArrayList<>();
  private final ZoneClock clock;
  private final RunGaps gaps;

  /**
   * Reads events that semicolons separate.
   *
   * @param usualZone that of an event that names none
   * @throws IllegalArgumentException with a message for the user
   */
  OnCalendar(String text, ZoneId usualZone) {
    int charsMax = Cron.CALENDAR_CHARS_MAX - Cron.CALENDAR_PREFIX.length();
    if (text.length() > charsMax) {
      throw refusal("must be at most " + charsMax + " characters", String.valueOf(text.length()));
    } else if (!text.chars().allMatch(c -> c == '\t' || (c >= ' ' && c <= '~'))) {
      throw refusal("must be one line of ASCII", text);
    }
    for (String event : text.split(";", -1)) {
      events.add(CalendarEventParser.parse(event));
    }
    if (events.size() > RunGaps.PATTERNS_MAX) {
      throw refusal("must have at most " + RunGaps.PATTERNS_MAX + " events", text);
    }
    ZoneId zone = Objects.requireNonNullElse(events.getFirst().zone(), usualZone);
    clock = new ZoneClock(zone);
    boolean hasYears = false;
    for (CalendarEvent event : events) {
      ZoneId its = Objects.requireNonNullElse(event.zone(), usualZone);
      if (!its.getRules().equals(zone.getRules())) {
        throw refusal("must have one time zone for all events", zone + " and " + its);
      }
      hasYears |= event.years() != null;
    }
    gaps = hasYears ? RunGaps.ofYears(events, YEAR_MIN, YEAR_MAX) : RunGaps.ofCycle(events);
    if (gaps.secondsMax() == 0 && !hasYears) {
      throw refusal("must be due on a date that exists", text);
    } else if (gaps.secondsMax() > CYCLE_SECONDS) {
      throw refusal("must be due at least every " + CYCLE_YEARS + " years", text);
    } else if (gaps.secondsMax() == 0 || nextRunMillis(LAST_CYCLE_SECOND * 1000) == NONE) {
      throw refusal(
          hasYears
              ? "must repeat without an end, with a year such as * or 2026/2"
              : "must be due at a time that the clocks of " + zone + " do not always skip",
          text);
    }
  }

  @Override
  public RunGaps gaps() {
    return gaps;
  }

  @Override
  public ZoneClock clock() {
    return clock;
  }

  @Override
  public long nextMillis(long afterMillis) {
    long next = nextRunMillis(afterMillis);
    return next == NONE ? afterMillis + CYCLE_SECONDS * 1000 : next;
  }

  private long nextRunMillis(long afterMillis) {
    long from = clock.highestShown(afterMillis) + 1;
    long lastDay = Math.floorDiv(from, DAY_SECONDS) + CYCLE_DAYS;
    for (long match; (match = firstMatch(from, lastDay)) != NONE; ) {
      ZonedDateTime time = clock.shown(match);
      if (time != null) {
        return time.toEpochSecond() * 1000;
      }
      // Clocks skip whole minutes.
      from = (Math.floorDiv(match, 60) + 1) * 60;
    }
    return NONE;
  }

  /** Returns the first clock second from this one on that an event names. */
  private long firstMatch(long from, long lastDay) {
    for (long day = Math.floorDiv(from, DAY_SECONDS); day <= lastDay; day++) {
      long start = day * DAY_SECONDS;
      int ofDay = (int) Math.max(0, from - start);
      int onDay = eventsOn(day);
      for (int hour = ofDay / 3600; onDay != 0 && hour < 24; hour++) {
        int inHour = eventsIn(onDay, hour);
        for (int minute = 0; inHour != 0 && minute < 60; minute++) {
          long at = start + hour * 3600L + minute * 60L;
          long seconds = seconds(inHour, minute) & ~below(from - at);
          if (seconds != 0) {
            return at + Long.numberOfTrailingZeros(seconds);
          }
        }
      }
    }
    return NONE;
  }

  @Override
  public long countRuns(long afterMillis, long lastMillis) {
    long count = 0;
    long from = clock.highestShown(afterMillis) + 1;
    for (var change = clock.nextChange(afterMillis);
        change != null && change.toEpochSecond() * 1000 <= lastMillis;
        change = clock.nextChange(change.toEpochSecond() * 1000)) {
      if (change.isGap()) {
        count +=
            countMatches(from, change.toEpochSecond() + change.getOffsetBefore().getTotalSeconds());
        from = change.toEpochSecond() + change.getOffsetAfter().getTotalSeconds();
      }
    }
    return count + countMatches(from, clock.highestShown(lastMillis) + 1);
  }

  /** Counts the clock seconds that an event names, from one up to but excluding another. */
  private long countMatches(long from, long end) {
    long count = 0;
    // Most whole hours have the same events as the one before, and so the same count.
    int wholeEvents = 0;
    long wholeCount = 0;
    for (long day = Math.floorDiv(from, DAY_SECONDS); day * DAY_SECONDS < end; day++) {
      int onDay = eventsOn(day);
      for (int hour = 0; onDay != 0 && hour < 24; hour++) {
        long start = day * DAY_SECONDS + hour * 3600L;
        int inHour = eventsIn(onDay, hour);
        if (inHour == 0 || start + 3600 <= from || start >= end) {
          continue;
        } else if (start < from || start + 3600 > end) {
          count += countInHour(inHour, from - start, end - start);
          continue;
        } else if (inHour != wholeEvents) {
          wholeEvents = inHour;
          wholeCount = countInHour(inHour, 0, 3600);
        }
        count += wholeCount;
      }
    }
    return count;
  }

  private long countInHour(int active, long from, long end) {
    long count = 0;
    for (int minute = 0; minute < 60; minute++) {
      long inRange = below(end - minute * 60L) & ~below(from - minute * 60L);
      count += Long.bitCount(seconds(active, minute) & inRange);
    }
    return count;
  }

  /** Returns the seconds of a minute that lie before this one. */
  private static long below(long second) {
    return (1L << Math.clamp(second, 0, 60)) - 1;
  }

  /** Returns a bit for each event that names the day. */
  private int eventsOn(long epochDay) {
    LocalDate date = LocalDate.ofEpochDay(epochDay);
    int active = 0;
    for (int i = 0; i < events.size(); i++) {
      active |= events.get(i).hasDate(date) ? 1 << i : 0;
    }
    return active;
  }

  private int eventsIn(int onDay, int hour) {
    int active = 0;
    for (int i = 0; i < events.size(); i++) {
      active |= has(events.get(i).hours(), hour) ? 1 << i : 0;
    }
    return active & onDay;
  }

  private long seconds(int inHour, int minute) {
    long seconds = 0;
    for (int i = 0; i < events.size(); i++) {
      CalendarEvent event = events.get(i);
      seconds |= has(inHour, i) && has(event.minutes(), minute) ? event.seconds() : 0;
    }
    return seconds;
  }
}
