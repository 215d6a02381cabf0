package io.phial.core.spec;

/** The instants at which a scheduler starts a job. Immutable. */
sealed interface RunTimes permits Crontab, OnCalendar {
  /** Returns the times between runs, apart from changes of the clocks. */
  RunGaps gaps();

  /** Returns the clock that the scheduler reads. */
  ZoneClock clock();

  /** See {@link Cron#nextMillis}. */
  long nextMillis(long afterMillis);

  /** See {@link Cron#countRuns}. */
  long countRuns(long afterMillis, long lastMillis);
}
