package io.phial.core.registry;

import static io.phial.core.Nanos.SECOND;

/**
 * The schedule of a client that declared a grace. It is SUSPECT when half of the grace has passed
 * and DEAD when all of it has. Times use the real monotonic clock, not the {@link PauseAwareClock},
 * because a day of short stalls would add up.
 */
final class Job {

  /** A shorter interval is likely to lose beats during any takeover. */
  private static final long FREQUENT_NANOS = 10 * SECOND;

  /** The longest interval that a new owner waits for if the job is already overdue. */
  private static final long AWAITED_NANOS_MAX = 60 * SECOND;

  /** The time that a beat needs to follow its slot to the next owner. */
  private static final long MOVE_NANOS = SECOND;

  /** The declared interval, or 0 if it is learned. */
  long intervalNanos;

  long graceNanos;

  /** The last beat, or the end of an announced silence. */
  long lastNanos;

  /** No verdict comes before this time, because the cluster could not receive beats. */
  private long heldUntilNanos;

  void beat(long atNanos) {
    lastNanos = atNanos;
    heldUntilNanos = atNanos;
  }

  void holdUntil(long nanos) {
    heldUntilNanos += Math.max(0, nanos - heldUntilNanos);
  }

  /** Continues from a record. A job that may have failed to deliver a beat gets time to retry. */
  void restore(
      ClientRecord record, long interval, long retryNanos, long nowNanos, long nowEpochMillis) {
    long last =
        Math.max(
            Math.min(record.lastSeenEpochMillis(), nowEpochMillis), record.quietUntilEpochMillis());
    long agoMillis = nowEpochMillis - Math.max(0, last);
    long agoNanos = Math.max(-BeatHandler.QUIET_NANOS_MAX / 1_000_000, agoMillis) * 1_000_000;
    beat(nowNanos - agoNanos);
    if (record.silenceMillis() > 0) {
      // The last owner could receive beats until the move, so only the move itself needs time.
      holdUntil(nowNanos + MOVE_NANOS);
      holdUntil(lastNanos + record.silenceMillis() * 1_000_000);
    } else if (interval < FREQUENT_NANOS || agoNanos >= interval + graceNanos) {
      holdUntil(nowNanos + retryNanos + (interval <= AWAITED_NANOS_MAX ? interval : 0));
    }
  }

  /** Whether a new owner would hold the job's verdicts, unless its record says otherwise. */
  boolean isHeldByTakeover(long interval, long nowNanos) {
    return interval < FREQUENT_NANOS || nowNanos - lastNanos >= interval;
  }

  /** Returns the silence before which no verdict comes. */
  long heldNanos() {
    return heldUntilNanos - lastNanos;
  }

  /** Returns when the verdict after the given one is due. */
  long dueNanos(Verdict verdict, long interval, long silenceNanosMax) {
    long allowed = interval + (verdict == Verdict.SUSPECT ? graceNanos : graceNanos / 2);
    long due = lastNanos + Math.min(allowed, silenceNanosMax);
    return due + Math.max(0, heldUntilNanos - due);
  }

  /** The reported phi rises evenly during the grace, from 0 to the threshold of DEAD. */
  double phi(long interval, double deadPhi, long nowNanos) {
    return deadPhi * Math.max(0, nowNanos - lastNanos - interval) / graceNanos;
  }

  ClientReasonText.Numbers numbers(
      long interval, ClientReasonText.Origin origin, double deadPhi, long nowNanos) {
    long silence = Math.max(0, nowNanos - lastNanos);
    return new ClientReasonText.Numbers(
        silence,
        Math.max(0, lastNanos - nowNanos),
        interval,
        intervalNanos > 0 ? ClientReasonText.Origin.AGREED : origin,
        silence / interval,
        0,
        phi(interval, deadPhi, nowNanos),
        graceNanos);
  }
}
