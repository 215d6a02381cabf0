package io.phial.core.blind;

import io.phial.common.Nanos;
import org.jspecify.annotations.Nullable;

/**
 * A cause that has kept a shard from judging for {@link BlindPeriods#PATIENCE_NANOS}. People must
 * be told.
 *
 * @param cause why the shard cannot tell
 * @param postponed how many verdicts have waited that long, mainly for this cause
 * @param isOngoing whether the cause itself has lasted that long, and its period is not over
 * @param beganAgoMillis of a cause that has lasted that long; otherwise, of the wait of a verdict
 * @param endedAgoMillis 0 unless such a cause has ended, and clients still get time to come back
 */
public record Blindness(
    BlindCause cause, int postponed, boolean isOngoing, long beganAgoMillis, long endedAgoMillis) {
  /** Some causes are recorded only once a second while they go on. */
  private static final long ENDED_NANOS_MIN = 2 * Nanos.SECOND;

  /** Takes the times from a long period. Without one, several short ones have added up. */
  public static Blindness of(
      BlindCause cause,
      int postponed,
      boolean isOngoing,
      @Nullable BlindPeriod period,
      long nowNanos) {
    long waitedNanos = cause == BlindCause.CLOCK_JUMP ? 0 : BlindPeriods.PATIENCE_NANOS;
    long beganNanos = period == null ? waitedNanos : nowNanos - period.fromNanos();
    long endedNanos = period == null ? 0 : nowNanos - period.causeEndNanos();
    return new Blindness(
        cause,
        postponed,
        isOngoing,
        beganNanos / Nanos.MILLI,
        endedNanos < ENDED_NANOS_MIN ? 0 : endedNanos / Nanos.MILLI);
  }

  /** Joins what two shards say about one cause. */
  public Blindness plus(Blindness other) {
    return new Blindness(
        cause,
        postponed + other.postponed,
        isOngoing || other.isOngoing,
        Math.max(beganAgoMillis, other.beganAgoMillis),
        Math.min(endedAgoMillis, other.endedAgoMillis));
  }
}
