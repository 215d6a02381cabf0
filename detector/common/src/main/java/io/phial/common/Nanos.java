package io.phial.common;

/** Units and instants of time, in nanoseconds. */
public final class Nanos {
  /** One millisecond. */
  public static final long MILLI = 1_000_000L;

  /** One second. */
  public static final long SECOND = 1_000 * MILLI;

  /** One minute. */
  public static final long MINUTE = 60 * SECOND;

  /** One hour. */
  public static final long HOUR = 60 * MINUTE;

  /** One day of 24 hours. */
  public static final long DAY = 24 * HOUR;

  private Nanos() {}

  /** Returns the earlier of two instants of a monotonic clock, which may overflow. */
  public static long earlier(long aNanos, long bNanos) {
    return aNanos - bNanos < 0 ? aNanos : bNanos;
  }

  /** Returns the later of two such instants. */
  public static long later(long aNanos, long bNanos) {
    return aNanos - bNanos > 0 ? aNanos : bNanos;
  }
}
