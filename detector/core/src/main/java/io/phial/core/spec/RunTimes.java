package io.phial.core.spec;

import java.time.ZoneId;

/** The instants at which a scheduler starts a job. Immutable. */
sealed interface RunTimes permits Crontab, OnCalendar {
  /** Returns the times between runs, apart from changes of the clocks. */
  RunGaps gaps();

  /** Returns the zone whose clock the scheduler reads. */
  ZoneId zone();

  /** See {@link Cron#nextMillis}. */
  long nextMillis(long afterMillis);

  /** See {@link Cron#countRuns}. */
  long countRuns(long afterMillis, long lastMillis);
}
