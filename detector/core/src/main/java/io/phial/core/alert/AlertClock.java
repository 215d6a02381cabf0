package io.phial.core.alert;

import io.phial.common.Nanos;

/**
 * The time of the alerts, in milliseconds. It starts at the wall clock and then follows the
 * monotonic clock, so no step of a wall clock shortens or lengthens a wait. It travels with the
 * alerts: a node that takes them over goes on with their time. Thread-safe.
 */
public final class AlertClock {
  /** A smaller difference from the wall clock is noise, and must not make shown times jitter. */
  private static final long STEP_MILLIS_MIN = 2_000;

  private long baseMillis;
  private long baseNanos;
  private boolean isInherited;

  /** Starts at the wall clock. */
  public AlertClock(long nowNanos, long epochMillis) {
    baseNanos = nowNanos;
    baseMillis = epochMillis;
  }

  /** Returns the time of the alerts. */
  public synchronized long millis(long nowNanos) {
    return baseMillis + (nowNanos - baseNanos) / Nanos.MILLI;
  }

  /** Returns what turns a time of the alerts into one of the wall clock, if it is added. */
  public long toEpochMillis(long nowNanos, long epochMillis) {
    long difference = epochMillis - millis(nowNanos);
    return Math.abs(difference) < STEP_MILLIS_MIN ? 0 : difference;
  }

  /** Goes on with the time that another node has just read. */
  public synchronized void follow(long millis, long nowNanos) {
    baseMillis = millis;
    baseNanos = nowNanos;
    isInherited = true;
  }

  /**
   * Goes on with a time that was saved. Only after a restart does the wall clock decide how long
   * ago that was.
   *
   * @param ageMillis the time since the save, according to the wall clocks
   */
  public synchronized void resume(long savedMillis, long ageMillis, long nowNanos) {
    long elapsedMillis = isInherited ? millis(nowNanos) - savedMillis : ageMillis;
    baseMillis = savedMillis + Math.max(0, elapsedMillis);
    baseNanos = nowNanos;
  }

  /** Returns whether the time no longer depends on any wall clock. */
  public synchronized boolean isInherited() {
    return isInherited;
  }
}
