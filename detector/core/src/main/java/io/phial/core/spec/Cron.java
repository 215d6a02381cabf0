package io.phial.core.spec;

import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.SECOND;

import io.phial.common.LruMap;
import io.phial.protocol.ClientIds;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The times of a job's runs in a time zone: the five fields of a crontab, or {@value
 * #CALENDAR_PREFIX} and the calendar events of a systemd timer. Immutable.
 */
public final class Cron {
  /** Starts an expression of systemd.time(7). A semicolon separates the events of one timer. */
  public static final String CALENDAR_PREFIX = "OnCalendar=";

  /** The longest expression of a crontab, and the longest name of a zone. */
  public static final int CHARS_MAX = 100;

  /** The longest calendar expression, with its prefix. */
  public static final int CALENDAR_CHARS_MAX = 200;

  /** No expression has longer between two runs. */
  public static final long GAP_NANOS_MAX = RunGaps.CYCLE_DAYS * DAY;

  private static final Map<List<String>, Cron> RECENT =
      Collections.synchronizedMap(new LruMap<>(4_096));

  private final String expression;
  private final String zoneName;
  private final RunTimes times;

  /**
   * Returns an expression, which many jobs may share.
   *
   * @param zone a name such as Europe/Berlin. A zone in a calendar expression wins over it.
   * @throws IllegalArgumentException with a message for the user. For a calendar expression, it
   *     starts with {@code on-calendar}.
   */
  public static Cron of(String expression, String zone) {
    List<String> key = List.of(expression, zone);
    Cron known = RECENT.get(key);
    if (known == null) {
      known = new Cron(expression, zone);
      RECENT.put(key, known);
    }
    return known;
  }

  Cron(String expression, String zone) {
    this.expression = expression;
    this.zoneName = zone;
    times =
        expression.startsWith(CALENDAR_PREFIX)
            ? new OnCalendar(
                expression.substring(CALENDAR_PREFIX.length()), zone("on-calendar tz", zone))
            : new Crontab(expression, zone("tz", zone));
  }

  private static ZoneId zone(String setting, String name) {
    try {
      return ZoneId.of(name);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          setting + " must be a time zone such as Europe/Berlin, was " + ClientIds.printable(name),
          e);
    }
  }

  /**
   * Refuses an expression that schedulers read differently, such as {@code wed,sat-sun}. Call it
   * for each one that a user gives. Stored ones are exempt, and keep the times that they had.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public void requireUnambiguous() {
    if (times instanceof Crontab crontab) {
      crontab.requireUnambiguous();
    }
  }

  /** Returns whether the expression is that of a systemd timer. */
  public boolean isCalendar() {
    return times instanceof OnCalendar;
  }

  /** Returns the shortest time between two runs, apart from changes of the clocks. */
  public long gapNanosMin() {
    return times.gaps().secondsMin() * SECOND;
  }

  /** Returns the longest time between two runs, apart from changes of the clocks. */
  public long gapNanosMax() {
    return times.gaps().secondsMax() * SECOND;
  }

  /** Returns the Unix time of the first run after the given one. Looks 28 years ahead at most. */
  public long nextMillis(long afterMillis) {
    return times.nextMillis(afterMillis);
  }

  /** Counts the runs after one Unix time, up to and including another. */
  public long countRuns(long afterMillis, long lastMillis) {
    return times.countRuns(afterMillis, lastMillis);
  }

  /** Writes a Unix time for people, as the clock of the runs shows it. */
  public String text(long epochMillis) {
    ZonedDateTime time = times.clock().at(epochMillis);
    return time.toLocalDate() + " " + time.toLocalTime() + " " + clockName();
  }

  private String clockName() {
    return isCalendar() ? times.clock().zone().getId() : zoneName;
  }

  /** Returns the expression as it was given. */
  public String expression() {
    return expression;
  }

  /** Returns the zone's name as it was given. */
  public String zone() {
    return zoneName;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Cron cron
        && expression.equals(cron.expression)
        && zoneName.equals(cron.zoneName);
  }

  @Override
  public int hashCode() {
    return expression.hashCode();
  }

  @Override
  public String toString() {
    return isCalendar() && expression.endsWith(" " + clockName())
        ? expression
        : (isCalendar() ? "" : "cron ") + expression + " in " + clockName();
  }
}
