package io.phial.core.spec;

import static io.phial.core.spec.CalendarEvent.YEAR_MAX;
import static io.phial.core.spec.CalendarEvent.YEAR_MIN;
import static io.phial.core.spec.CalendarEventParser.refusal;
import static io.phial.core.spec.ClockPattern.has;
import static io.phial.core.spec.RunGaps.CYCLE_DAYS;
import static io.phial.core.spec.RunGaps.CYCLE_YEARS;
import static io.phial.core.spec.RunGaps.DAY_SECONDS;
import static java.time.ZoneOffset.UTC;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The runs of a systemd timer: the union of its calendar events, which share a zone. Immutable.
 *
 * <p>A time that the clock skips has no run. A time that it shows twice has one, the first. That is
 * what a timer does that was active before the change, because it counts from its last run.
 *
 * <p>A <em>clock second</em> counts from 1970 on the zone's clock.
 */
final class OnCalendar implements RunTimes {
  private static final long CYCLE_SECONDS = (long) CYCLE_DAYS * DAY_SECONDS;
  private static final long NONE = Long.MAX_VALUE;

  /** The core has no clock. So events count as endless if they run in systemd's last 28 years. */
  private static final long LAST_CYCLE_SECOND =
      LocalDate.of(YEAR_MAX + 1 - CYCLE_YEARS, 1, 1).toEpochDay() * DAY_SECONDS - DAY_SECONDS;

  private final List<CalendarEvent> events = new ArrayList<>();
  private final ZoneId zone;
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
    zone = Objects.requireNonNullElse(events.getFirst().zone(), usualZone);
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
    } else if (gaps.secondsMax() == 0 || nextSecond(LAST_CYCLE_SECOND) == NONE) {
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
  public ZoneId zone() {
    return zone;
  }

  @Override
  public long nextMillis(long afterMillis) {
    long after = Math.floorDiv(afterMillis, 1000);
    long next = nextSecond(after);
    return (next == NONE ? after + CYCLE_SECONDS : next) * 1000;
  }

  private long nextSecond(long after) {
    long from = latestShown(after) + 1;
    long lastDay = Math.floorDiv(from, DAY_SECONDS) + CYCLE_DAYS;
    for (long match; (match = firstMatch(from, lastDay)) != NONE; ) {
      LocalDateTime time = LocalDateTime.ofEpochSecond(match, 0, UTC);
      ZoneOffsetTransition change = zone.getRules().getTransition(time);
      if (change == null || change.isOverlap()) {
        return time.atZone(zone).toEpochSecond();
      }
      from = change.getDateTimeAfter().toEpochSecond(UTC);
    }
    return NONE;
  }

  /** Returns the highest clock second that the zone has shown by a Unix second. */
  private long latestShown(long second) {
    LocalDateTime time = LocalDateTime.ofInstant(Instant.ofEpochSecond(second), zone);
    ZoneOffsetTransition change = zone.getRules().getTransition(time);
    return change != null && second >= change.toEpochSecond()
        ? change.getDateTimeBefore().toEpochSecond(UTC) - 1
        : time.toEpochSecond(UTC);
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
    long after = Math.floorDiv(afterMillis, 1000);
    long last = Math.floorDiv(lastMillis, 1000);
    long count = 0;
    long from = latestShown(after) + 1;
    for (var change = zone.getRules().nextTransition(Instant.ofEpochSecond(after));
        change != null && change.toEpochSecond() <= last;
        change = zone.getRules().nextTransition(change.getInstant())) {
      if (change.isGap()) {
        count += countMatches(from, change.getDateTimeBefore().toEpochSecond(UTC));
        from = change.getDateTimeAfter().toEpochSecond(UTC);
      }
    }
    return count + countMatches(from, latestShown(last) + 1);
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
