package io.phial.controller;

import io.phial.core.spec.Cron;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The schedule of a CronJob, as Kubernetes reads it with the library robfig/cron. It has a cron
 * expression, an interval, or neither if it is never due.
 *
 * @param cron rewritten so that {@link Cron}, which follows Debian's cron, finds the same dates and
 *     times of day in it; may be empty
 * @param zone empty for the {@link ManagerZone}
 * @param intervalMillis that of {@code @every}, or 0
 */
record CronJobSchedule(String cron, String zone, long intervalMillis) {
  static final CronJobSchedule NEVER = new CronJobSchedule("", "", 0);

  /** Only old objects have it. It wins over {@code timeZone}. */
  private static final Pattern ZONE_PREFIX = Pattern.compile("(?:CRON_)?TZ=(\\S*) (.*)");

  /** Kubernetes ignores a plus, and the end of a range that starts with a star. */
  private static final Pattern IGNORED = Pattern.compile("\\+|(?<=[*?])-[^/, ]*");

  private static final Pattern EVERY_DAY = Pattern.compile("(.*,)?[*?](/0*1)?(,.*)?");

  /** One part of a duration in Go, such as {@code 1.5h}. */
  private static final Pattern AMOUNT = Pattern.compile("(\\d+\\.?\\d*|\\.\\d+)([nuµμm]?s|m|h)");

  private static final Map<String, Double> UNIT_SECONDS =
      Map.of("h", 3600.0, "m", 60.0, "s", 1.0, "ms", 1e-3, "ns", 1e-9);

  /** Takes the fields of a CronJob. What Phial cannot read throws only when it is used. */
  static CronJobSchedule of(String schedule, String timeZone) {
    String text = Reconciler.line(schedule);
    String zone = timeZone;
    Matcher prefix = ZONE_PREFIX.matcher(text);
    if (prefix.matches()) {
      text = prefix.group(2);
      zone =
          switch (prefix.group(1)) {
            case "" -> "UTC";
            case "Local" -> "";
            default -> prefix.group(1);
          };
    }
    if (text.startsWith("@every ")) {
      return new CronJobSchedule("", "", Math.max(1, wholeSeconds(text)) * 1_000);
    }
    String[] fields = IGNORED.matcher(text).replaceAll("").split(" ", -1);
    if (fields.length == 5) {
      Arrays.setAll(fields, i -> fields[i].replaceAll("^,+|,+$", ""));
      rewriteDays(fields);
      if (hasNoDate(fields)) {
        return NEVER;
      }
    }
    // Java knows EST, MST and HST only as short ids.
    return new CronJobSchedule(
        String.join(" ", fields), ZoneId.SHORT_IDS.getOrDefault(zone, zone), 0);
  }

  private static long wholeSeconds(String every) {
    BigDecimal seconds =
        AMOUNT
            .matcher(every)
            .results()
            .map(part ->
                new BigDecimal(part.group(1))
                    .multiply(BigDecimal.valueOf(UNIT_SECONDS.getOrDefault(part.group(2), 1e-6))))
            .reduce(BigDecimal.ZERO, BigDecimal::add);
    return every.contains("-") ? 0 : seconds.longValue();
  }

  /**
   * One of the two day fields is enough, unless one is a star. For Debian's cron, a star is a field
   * that starts with one. For Kubernetes, it is a field that has one anywhere, without a step.
   */
  private static void rewriteDays(String[] fields) {
    boolean isEitherDay =
        !EVERY_DAY.matcher(fields[2]).matches() && !EVERY_DAY.matcher(fields[4]).matches();
    fields[2] = isEitherDay ? fields[2].replaceFirst("^[*?]", "1-31") : plainStar(fields[2]);
    fields[4] = isEitherDay ? fields[4].replaceFirst("^[*?]", "0-6") : plainStar(fields[4]);
  }

  private static String plainStar(String field) {
    return field.length() > 1 && EVERY_DAY.matcher(field).matches() ? "*" : field;
  }

  /** A date such as February 31 is a usual way to say that a CronJob runs only by hand. */
  private static boolean hasNoDate(String[] fields) {
    String days = fields[2];
    String rest = " " + fields[3] + " " + fields[4];
    return !isValid("0 0 " + days + rest)
        && isValid("0 0 " + days + " * *")
        && isValid("0 0 1" + rest);
  }

  private static boolean isValid(String cron) {
    try {
      var _ = Cron.of(cron, "UTC");
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns whether its times depend on the {@link ManagerZone}. */
  boolean isInManagerZone() {
    return zone.isEmpty() && !cron.isEmpty();
  }

  /**
   * Returns the first Unix time after the given one at which a clock shows a time of the cron
   * expression. So a time that the clock skips has no run, and one that it repeats has two.
   *
   * <p>Where clocks change at midnight or not by a whole hour, Kubernetes can lose a run at a time
   * that exists. That run is due all the same.
   */
  long nextMillis(long afterMillis, ZoneRules clock) {
    Cron shown = Cron.of(cron, "UTC");
    for (long fromMillis = afterMillis + 1; ; ) {
      Instant from = Instant.ofEpochMilli(fromMillis);
      long offsetMillis = clock.getOffset(from).getTotalSeconds() * 1_000L;
      long nextMillis = shown.nextMillis(fromMillis - 1 + offsetMillis) - offsetMillis;
      ZoneOffsetTransition change = clock.nextTransition(from);
      if (change == null || nextMillis < change.toEpochSecond() * 1_000) {
        return nextMillis;
      }
      fromMillis = change.toEpochSecond() * 1_000;
    }
  }
}
