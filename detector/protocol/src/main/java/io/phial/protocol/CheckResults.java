package io.phial.protocol;

import static io.phial.common.Bounds.check;

/**
 * The results of a program's last 64 checks. Each message repeats all of them, so a lost message
 * neither adds a failure nor hides one. Immutable.
 *
 * @param count how many checks this incarnation has had, 0 or more
 * @param failed one bit for each check, set if it failed. The lowest bit is the latest check.
 * @param periodMillis the time between two checks, 1 ms to 24 h
 * @param cause why the latest failed check failed; see {@link LineParser#reason}
 */
public record CheckResults(long count, long failed, int periodMillis, String cause) {
  /**
   * So many failed checks in a row make a service DEAD, unless its operator sets another number.
   */
  public static final int FAILURES = 4;

  /** The highest number that an operator can set. */
  public static final int FAILURES_MAX = 60;

  /** Throws {@link IllegalArgumentException} if a number is out of range. */
  public CheckResults {
    check(count >= 0, "count", "0 or more", count);
    check(
        periodMillis > 0 && periodMillis <= BeatCodec.SILENCE_MILLIS_MAX,
        "periodMillis",
        "1 ms to 24 h",
        periodMillis);
  }

  /** Returns the results before the first check. */
  public static CheckResults none(int periodMillis) {
    return new CheckResults(0, 0, periodMillis, "");
  }

  /** Returns the results after one more check, which has passed if the problem is empty. */
  public CheckResults after(String problem) {
    return problem.isEmpty()
        ? new CheckResults(count + 1, failed << 1, periodMillis, cause)
        : new CheckResults(count + 1, failed << 1 | 1, periodMillis, problem);
  }

  /** Returns how many checks have failed since the last one that passed, at most 64. */
  public int failuresInARow() {
    return Long.numberOfTrailingZeros(~failed);
  }

  /**
   * Returns whether the program keeps failing. It does once 8 of these checks have failed in at
   * least 4 separate stretches, and until a single stretch is left. So one outage is never enough,
   * however long it is.
   *
   * @param before the answer for the results before these
   */
  public boolean keepsFailing(boolean before) {
    int stretches = stretches(failed);
    return before ? stretches > 1 : (stretches >= 4 && Long.bitCount(failed) >= 8);
  }

  /** Returns in how many separate stretches some checks have failed. */
  public static int stretches(long failed) {
    return Long.bitCount(failed & ~(failed << 1));
  }

  /** Says what has happened, while the latest check is a failed one. */
  public String describe() {
    int failures = failuresInARow();
    return (failures == 1 ? "failed its last check: " : "failed its last " + failures + " checks: ")
        + cause;
  }
}
