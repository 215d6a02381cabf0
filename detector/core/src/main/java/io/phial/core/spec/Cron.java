package io.phial.core.spec;

import static io.phial.common.Bounds.check;
import static io.phial.common.Nanos.SECOND;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronField;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.time.generator.FieldValueGeneratorFactory;
import com.cronutils.parser.CronParser;
import io.phial.common.LruMap;
import io.phial.protocol.ClientIds;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A cron expression of five fields in a time zone, with the rules of Vixie cron; see crontab(5) and
 * cron(8). Immutable. Only this class needs cron-utils, which the SDK and the agent do not ship.
 */
/*
 * The library reads the fields. Its search for the next run is not used: it drops a run in the
 * skipped hour, expects a repeated hour twice for only some expressions, and needs many
 * milliseconds to give up on 31 February.
 */
public final class Cron {
  /** The longest expression, and the longest name of a zone. */
  public static final int CHARS_MAX = 100;

  private static final int DAY_MINUTES = 24 * 60;
  private static final int LEAP_CYCLE_DAYS = 4 * 365 + 1;

  /** No change of daylight saving time moves the clocks further. */
  private static final int SHIFT_MINUTES_MAX = 120;

  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));
  private static final Pattern FIELDS = Pattern.compile("([a-z0-9*/,-]+ +){4}[a-z0-9*/,-]+");
  private static final String RANGES = ", with ranges that rise, as in 5-7 for Friday to Sunday";
  private static final ZonedDateTime EPOCH = LocalDate.EPOCH.atStartOfDay(ZoneOffset.UTC);
  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@hourly", "0 * * * *",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@weekly", "0 0 * * 0",
          "@monthly", "0 0 1 * *",
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *");

  private static final Map<List<String>, Cron> RECENT =
      Collections.synchronizedMap(new LruMap<>(4_096));

  private final String expression;
  private final ZoneId zone;
  private final String zoneName;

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

  private long gapMinutesMin = Long.MAX_VALUE;
  private long gapMinutesMax;

  /**
   * Returns an expression, which many jobs may share. Reading one takes up to a millisecond.
   *
   * @throws IllegalArgumentException with a message for the user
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

  /**
   * Reads an expression.
   *
   * @param zone a name such as Europe/Berlin
   * @throws IllegalArgumentException with a message for the user
   */
  Cron(String expression, String zone) {
    this.expression = expression;
    this.zoneName = zone;
    this.zone = zone(zone);
    String shown = ClientIds.printable(expression);
    // Vixie cron reads "sun" as 0, even at the end of a range. The library would read 7.
    String text =
        NICKNAMES.getOrDefault(expression, expression).toLowerCase(Locale.ROOT).replace("sun", "0");
    String bound = "five fields such as 0 3 * * 1-5";
    check(expression.length() <= CHARS_MAX, "cron", "at most " + CHARS_MAX + " characters", shown);
    check(FIELDS.matcher(text).matches(), "cron", bound, shown);
    try {
      var fields = PARSER.parse(text);
      minutes = bits(fields.retrieve(CronFieldName.MINUTE), 0, 59);
      hours = bits(fields.retrieve(CronFieldName.HOUR), 0, 23);
      days = bits(fields.retrieve(CronFieldName.DAY_OF_MONTH), 1, 31);
      months = bits(fields.retrieve(CronFieldName.MONTH), 1, 12);
      long week = bits(fields.retrieve(CronFieldName.DAY_OF_WEEK), 0, 7);
      weekdays = week | (week & 1) << 7;
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("cron must be " + bound + RANGES + ", was " + shown, e);
    }
    String[] words = text.split(" +", -1);
    isFixedTime = !words[0].startsWith("*") && !words[1].startsWith("*");
    isEitherDay = !words[2].startsWith("*") && !words[4].startsWith("*");
    measureGaps();
    boolean isYearly = gapMinutesMax > 0 && gapNanosMax() <= Schedule.INTERVAL_NANOS_MAX;
    check(isYearly, "cron", "due at least once a year", shown);
  }

  private static ZoneId zone(String name) {
    try {
      return ZoneId.of(name);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "tz must be a time zone such as Europe/Berlin, was " + ClientIds.printable(name), e);
    }
  }

  private static long bits(CronField field, int first, int last) {
    var values = FieldValueGeneratorFactory.forCronField(field);
    long bits = 0;
    for (int value = first; value <= last; value++) {
      bits |= values.isMatch(value) ? 1L << value : 0;
    }
    return bits;
  }

  private static boolean has(long bits, long value) {
    return (bits >>> value & 1) != 0;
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

  /** Measures the times between runs on one day, and between the days of any four years. */
  private void measureGaps() {
    int first = -1;
    int last = -1;
    for (int minute = 0; minute < DAY_MINUTES; minute++) {
      if (isRunTime(minute)) {
        if (first < 0) {
          first = minute;
        } else {
          onGap(minute - last);
        }
        last = minute;
      }
    }
    for (int day = 0, before = -1; first >= 0 && day < LEAP_CYCLE_DAYS; day++) {
      if (isRunDay(day)) {
        if (before >= 0) {
          onGap((day - before) * DAY_MINUTES - last + first);
        }
        before = day;
      }
    }
  }

  private void onGap(int gapMinutes) {
    gapMinutesMin = Math.min(gapMinutesMin, gapMinutes);
    gapMinutesMax = Math.max(gapMinutesMax, gapMinutes);
  }

  /** Returns the shortest time between two runs, apart from changes of the clocks. */
  public long gapNanosMin() {
    return gapMinutesMin * 60 * SECOND;
  }

  /** Returns the longest time between two runs, apart from changes of the clocks. */
  long gapNanosMax() {
    return gapMinutesMax * 60 * SECOND;
  }

  /** Returns the Unix time of the first run after the given one. Looks two years ahead at most. */
  public long nextMillis(long afterMillis) {
    long offsetSeconds = at(afterMillis).getOffset().getTotalSeconds();
    // Minutes count the zone's clock. When it goes back, an earlier one may come later.
    long minute = Math.floorDiv(afterMillis + offsetSeconds * 1000, 60_000) - SHIFT_MINUTES_MAX;
    long end = minute + LEAP_CYCLE_DAYS / 2 * DAY_MINUTES;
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

  /**
   * Counts the runs after one Unix minute, up to and including another. It takes whole hours at
   * once, and single minutes only where the clocks change.
   */
  public long countRuns(long afterMinute, long lastMinute) {
    long span = lastMinute - afterMinute;
    long offset = offsetMinutes(lastMinute);
    // Within a week, the clocks do not change and change back.
    boolean isPlain =
        span <= 7 * DAY_MINUTES && offset == offsetMinutes(afterMinute - SHIFT_MINUTES_MAX);
    if (!isPlain && span > 1) {
      long middle = afterMinute + span / 2;
      return countRuns(afterMinute, middle) + countRuns(middle, lastMinute);
    }
    long last = lastMinute + offset;
    long minute = afterMinute + Math.min(offset, offsetMinutes(afterMinute)) + 1;
    long count = 0;
    for (long step; span > 0 && minute <= last; minute += step) {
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
    return at(epochMinute * 60_000).getOffset().getTotalSeconds() / 60;
  }

  /** Returns when a minute of the zone's clock runs. Of two runs, prefers one after the time. */
  private long runMillis(long minute, long afterMillis) {
    ZonedDateTime time = shown(minute);
    for (long later = minute + 1; time == null && isFixedTime; later++) {
      time = shown(later);
    }
    if (time == null) {
      return afterMillis;
    }
    boolean isOver = !isFixedTime && time.toEpochSecond() * 1000 <= afterMillis;
    return (isOver ? time.withLaterOffsetAtOverlap() : time).toEpochSecond() * 1000;
  }

  /** Returns when the zone's clock first shows a minute, or null if it skips it. */
  private @Nullable ZonedDateTime shown(long minute) {
    LocalDate date = LocalDate.ofEpochDay(Math.floorDiv(minute, DAY_MINUTES));
    LocalTime wanted = LocalTime.MIN.plusMinutes(minute);
    ZonedDateTime time = ZonedDateTime.of(date, wanted, zone);
    return time.toLocalTime().equals(wanted) ? time : null;
  }

  private ZonedDateTime at(long epochMillis) {
    return EPOCH.plusSeconds(Math.floorDiv(epochMillis, 1000)).withZoneSameInstant(zone);
  }

  /** Writes a Unix time for people, as the zone's clock shows it. */
  public String text(long epochMillis) {
    ZonedDateTime time = at(epochMillis);
    return time.toLocalDate() + " " + time.toLocalTime() + " " + zoneName;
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
    return "cron " + expression + " in " + zoneName;
  }
}
