package io.phial.chaos.checker;

/**
 * What a client declares about its beats or runs.
 *
 * @param intervalMillis between two beats or runs
 * @param graceMillis how late a job or a service with a fixed timeout may be; 0 if phi judges
 * @param runMillisMax the longest run of a job; 0 for a service
 * @param isCron true for a job that declares {@link #CRON} instead of its interval
 */
public record DeclaredTiming(
    long intervalMillis, long graceMillis, long runMillisMax, boolean isCron) {
  /** The only cron expression in the stories. */
  public static final String CRON = "* * * * *";

  /** The timing of most clients. */
  public static final DeclaredTiming USUAL = service(Story.INTERVAL_MILLIS, 0);

  static DeclaredTiming service(long intervalMillis, long graceMillis) {
    return new DeclaredTiming(intervalMillis, graceMillis, 0, false);
  }

  /** Returns a job whose runs may take half of its interval, and may be as late. */
  static DeclaredTiming job(long intervalMillis) {
    return new DeclaredTiming(intervalMillis, intervalMillis / 2, intervalMillis / 2, false);
  }

  static DeclaredTiming cronJob(long graceMillis) {
    return new DeclaredTiming(60_000, graceMillis, graceMillis, true);
  }

  /** Returns whether the client runs instead of beating. */
  public boolean isJob() {
    return runMillisMax > 0;
  }

  boolean hasTimeout() {
    return graceMillis > 0 && !isJob();
  }
}
