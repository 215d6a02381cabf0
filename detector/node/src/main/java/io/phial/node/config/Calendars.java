package io.phial.node.config;

import io.phial.core.spec.Cron;
import java.util.Map;

/**
 * Maps the options {@code cron} and {@code on-calendar} to the one expression that {@link Cron}
 * reads.
 */
public final class Calendars {
  static final String CRON = "cron";
  static final String ON_CALENDAR = "on-calendar";

  private Calendars() {}

  /** Returns the expression, or an empty text if neither option is given. */
  public static String expressionOf(Map<String, String> options) {
    String cron = options.getOrDefault(CRON, "").strip();
    String calendar = options.getOrDefault(ON_CALENDAR, "").strip();
    if (!cron.isEmpty() && !calendar.isEmpty()) {
      throw new IllegalArgumentException("give either cron or on-calendar");
    } else if (cron.equals("@reboot")) {
      throw new IllegalArgumentException(
          "cron must name times at which something is due, and @reboot names none");
    }
    return calendar.isEmpty() ? cron : Cron.CALENDAR_PREFIX + calendar;
  }

  static void putExpression(String expression, Map<String, String> options) {
    if (expression.startsWith(Cron.CALENDAR_PREFIX)) {
      options.put(ON_CALENDAR, expression.substring(Cron.CALENDAR_PREFIX.length()));
    } else {
      options.put(CRON, expression);
    }
  }
}
