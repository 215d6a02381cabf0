package io.phial.core.record;

import io.phial.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * What every disk stores of a service. Of two states, the higher version wins.
 *
 * @param record null if the service is no longer registered
 * @param version the logical clock of the service's last report, then the rank of the verdict.
 *     Silence never moves the clock, so a goodbye beats a DEAD that rests on older evidence.
 * @param failure the version of the last failure that it has reported, or 0. That failure stands
 *     until a state with a higher version names it here.
 */
public record ServiceState(String id, @Nullable ClientRecord record, long version, long failure) {
  private static final int RANKS = 4;

  /** Returns the version of a verdict that rests on a report at this clock, in microseconds. */
  public static long version(long clock, Verdict verdict) {
    int rank =
        switch (verdict) {
          case UNKNOWN, ALIVE -> 0;
          case SUSPECT -> 1;
          case DEAD -> 2;
          case LEFT -> 3;
        };
    return Math.max(1, clock) * RANKS + rank;
  }

  /** Returns the clock of a version. */
  public static long clockOf(long version) {
    return version / RANKS;
  }

  /** Returns a copy whose record, if it has one, has this last verdict. */
  public ServiceState withLast(@Nullable LastVerdict last) {
    return record == null ? this : new ServiceState(id, record.withLast(last), version, failure);
  }

  /**
   * Returns what counts, given a failure that this state's writer did not know of. The clocks of
   * two nodes that were apart prove no order, so only a later incarnation may end without an alarm.
   * A service that seems to be running needs no such rule, because its silence will tell.
   */
  public ServiceState withFailure(ClientRecord failed, long failedVersion) {
    long incarnation = failed.spec().incarnation();
    boolean hidesIt =
        record == null
            || (record.verdict() == Verdict.LEFT
                && (incarnation == 0 || record.spec().incarnation() <= incarnation));
    return version < failedVersion || hidesIt
        ? new ServiceState(
            id,
            failed,
            Math.max(failedVersion, version(clockOf(version) + 1, Verdict.DEAD)),
            failedVersion)
        : new ServiceState(id, record, version, failedVersion);
  }
}
