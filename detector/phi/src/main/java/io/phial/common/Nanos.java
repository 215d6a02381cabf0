package io.phial.common;

/** Units of time, in nanoseconds. */
public final class Nanos {
  /** One millisecond. */
  public static final long MILLI = 1_000_000L;

  /** One second. */
  public static final long SECOND = 1_000 * MILLI;

  private Nanos() {}
}
