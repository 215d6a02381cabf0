package io.phial.node.cli;

import io.phial.core.spec.Cron;
import java.util.concurrent.TimeUnit;

/**
 * The forms of a cron expression that a scheduler reads otherwise than Phial, which follows
 * Debian's cron. See {@code crond.c} of BusyBox, and {@code cronexpr_parse.go} of Supercronic.
 */
enum CronDialect {
  /** Debian's cron and cronie, and any scheduler that Phial does not know. */
  VIXIE("cron"),
  BUSYBOX("BusyBox's crond"),
  SUPERCRONIC("Supercronic");

  private final String title;

  CronDialect(String title) {
    this.title = title;
  }

  /** Throws {@link IllegalArgumentException} if this scheduler would run the job at other times. */
  void requireSameReading(String expression) {
    String[] fields = expression.strip().split("\\s+", -1);
    if (this == VIXIE || fields.length != 5 || expression.contains("=")) {
      return;
    }
    String days = fields[2];
    String weekdays = fields[4];
    refuseIf(weekdays.contains(this == BUSYBOX ? "7" : "-7"), "the weekday 7; write Sunday as 0");
    if (this == BUSYBOX) {
      refuseIf(days.contains("*/"), "a step of days from *; write a range, as in 1-31/2");
      refuseIf(
          expression.matches("(.*[\\s,])?\\w+/.*"),
          "a step from one value; write a range, as in 5-59/10");
    } else {
      refuseIf(
          (fields[3] + "," + weekdays).matches("(.*\\D)?0\\d.*"),
          "a month or weekday with a leading zero; leave the zero out");
    }
    // They differ in when one of two day fields is enough.
    if (!days.matches("[*?]") && !weekdays.matches("[*?]")) {
      refuseIf(
          days.startsWith("*")
              || weekdays.startsWith("*")
              || (this == BUSYBOX && isDaily(weekdays)),
          "these two day fields together; set one of them to *");
    }
  }

  private static boolean isDaily(String weekdays) {
    return Cron.of("0 0 * * " + weekdays, "UTC").gapNanosMax() == TimeUnit.DAYS.toNanos(1);
  }

  private void refuseIf(boolean differs, String form) {
    if (differs) {
      throw new IllegalArgumentException(
          "cron has a form that " + title + " reads in its own way: " + form);
    }
  }
}
