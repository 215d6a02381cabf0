package io.phial.core.spec;

import static io.phial.common.Bounds.check;
import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.common.DurationText;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientIds;

/**
 * When a job runs: by a cron expression or at an interval. With neither, a job keeps the schedule
 * that it has. Immutable.
 *
 * @param cron five fields, a nickname such as {@code @daily}, or {@value Cron#CALENDAR_PREFIX} and
 *     calendar events; empty for none. {@code @every 1h} becomes an interval, and {@code @reboot}
 *     no schedule.
 * @param zone the time zone of the expression. Empty becomes UTC if there is an expression.
 * @param intervalNanos the time between runs, up to 400 days; 0 for none
 * @param graceNanos how late a run may be. 0 becomes the default if there is a schedule: half the
 *     shortest time between runs, for an expression at most an hour. Calendar events that are at
 *     least a minute apart get at least a minute.
 * @param runNanosMax the longest run time. With 0, it is half the shortest time between runs, or
 *     the grace if that is longer, but at most an hour.
 */
public record Schedule(
    String cron, String zone, long intervalNanos, long graceNanos, long runNanosMax) {
  private static final long INTERVAL_NANOS_MAX = 400 * DAY;

  private static final long CRON_GRACE_NANOS_MAX = HOUR;

  /** By default, systemd starts a run up to this late; see AccuracySec in systemd.timer(5). */
  private static final long TIMER_ACCURACY_NANOS = 60 * SECOND;

  private static final String EVERY = "@every ";

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public Schedule {
    cron = cron.strip();
    if (cron.equals("@reboot") || cron.startsWith(EVERY)) {
      check(intervalNanos == 0, "interval", "absent with cron", DurationText.exact(intervalNanos));
      intervalNanos = cron.startsWith(EVERY) ? everyNanos(cron) : 0;
      cron = "";
      zone = "";
    }
    checkTime("interval", intervalNanos, INTERVAL_NANOS_MAX);
    checkTime("grace", graceNanos, ClientSpec.JOB_NANOS_MAX);
    checkTime("max-run", runNanosMax, ClientSpec.JOB_NANOS_MAX);
    long usualNanos = 0;
    if (!cron.isEmpty()) {
      check(intervalNanos == 0, "interval", "absent with cron", DurationText.exact(intervalNanos));
      zone = zone.isEmpty() ? "UTC" : zone;
      usualNanos = usualGraceNanos(Cron.of(cron, zone));
    } else if (intervalNanos > 0) {
      usualNanos = Math.min(ClientSpec.JOB_NANOS_MAX, ClientSpec.defaultGraceNanos(intervalNanos));
    }
    check(
        zone.isEmpty() || !cron.isEmpty(), "tz", "absent without cron", ClientIds.printable(zone));
    graceNanos = graceNanos > 0 ? graceNanos : usualNanos;
  }

  private static long usualGraceNanos(Cron times) {
    long gapNanos = times.gapNanosMin();
    // A timer that runs more often than its usual accuracy allows has set a finer one.
    long nanosMin =
        times.isCalendar() && gapNanos >= TIMER_ACCURACY_NANOS ? TIMER_ACCURACY_NANOS : 0;
    return Math.clamp(gapNanos / 2, nanosMin, CRON_GRACE_NANOS_MAX);
  }

  private static long everyNanos(String cron) {
    long millis = BeatLine.millis(cron.substring(EVERY.length()).strip());
    check(millis > 0, "cron", "such as @every 1h30m", ClientIds.printable(cron));
    return Math.min(millis, Long.MAX_VALUE / MILLI) * MILLI;
  }

  private static void checkTime(String name, long nanos, long nanosMax) {
    boolean isValid = nanos == 0 || (nanos >= 10 * MILLI && nanos <= nanosMax);
    check(isValid, name, "10ms to " + DurationText.exact(nanosMax), DurationText.exact(nanos));
  }

  /** Returns this schedule if it passes {@link Cron#requireUnambiguous}. */
  public Schedule unambiguous() {
    if (!cron.isEmpty()) {
      Cron.of(cron, zone).requireUnambiguous();
    }
    return this;
  }

  /** Returns whether the grace is the one that this schedule would have by default. */
  public boolean hasDefaultGrace() {
    return equals(new Schedule(cron, zone, intervalNanos, 0, runNanosMax));
  }

  /** Returns whether a client has exactly this schedule. Parses nothing. */
  public boolean isOf(ClientSpec spec) {
    Cron its = spec.cron();
    return graceNanos == spec.graceNanos()
        && runNanosMax == spec.runNanosMax()
        && (its == null
            ? cron.isEmpty() && intervalNanos == spec.intervalNanos()
            : cron.equals(its.expression()) && zone.equals(its.zone()));
  }
}
