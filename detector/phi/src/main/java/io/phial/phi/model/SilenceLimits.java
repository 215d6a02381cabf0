package io.phial.phi.model;

/** The shortest and the longest silence before DEAD. Phi decides only between the two. */
public final class SilenceLimits {
  /** The default floor, in intervals. */
  public static final double FLOOR_INTERVALS = 4;

  /** The default floor is at least this long. */
  public static final long FLOOR_NANOS_MIN = 2_000_000_000L;

  /** The default ceiling, in intervals. */
  public static final double CEILING_INTERVALS = 30;

  /** A ceiling is at least this long, because a stall lasts seconds however short the interval. */
  public static final long CEILING_NANOS_MIN = 30_000_000_000L;

  /** The silence that one lost beat and a late one after it can cause, in intervals. */
  public static final double ONE_LOSS_INTERVALS = 2.25;

  /** Above this interval, the floor and the first guess grow more slowly. */
  static final long SLOW_NANOS = 600_000_000_000L;

  private SilenceLimits() {}

  /** Returns the default floor. */
  public static long floorNanos(long intervalNanos) {
    return floorNanos(FLOOR_INTERVALS, FLOOR_NANOS_MIN, intervalNanos);
  }

  /**
   * Returns a floor of so many intervals. What an interval has beyond ten minutes counts at most
   * 2.25 times, so that a daily sender is reported on the third day.
   */
  public static long floorNanos(double intervals, long nanosMin, long intervalNanos) {
    return Math.max(nanosMin, (long) taperedNanos(intervals, intervalNanos));
  }

  /** Returns the default ceiling. */
  public static long ceilingNanos(long intervalNanos) {
    return ceilingNanos(CEILING_INTERVALS, intervalNanos);
  }

  /** Returns a ceiling of so many intervals. */
  public static long ceilingNanos(double intervals, long intervalNanos) {
    return Math.max(CEILING_NANOS_MIN, (long) (intervals * intervalNanos));
  }

  static double taperedNanos(double intervals, long intervalNanos) {
    long beyondNanos = Math.max(0, intervalNanos - SLOW_NANOS);
    return intervals * (intervalNanos - beyondNanos)
        + Math.min(intervals, ONE_LOSS_INTERVALS) * beyondNanos;
  }
}
