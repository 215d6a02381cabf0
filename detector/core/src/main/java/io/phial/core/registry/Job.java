package io.phial.core.registry;

import static io.phial.core.Nanos.MILLI;
import static io.phial.core.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.DurationText;
import org.jspecify.annotations.Nullable;

/**
 * The schedule of a client that declared a grace. It is SUSPECT when half of the grace has passed
 * and DEAD when all of it has, or when a run takes too long. Times use the real monotonic clock,
 * not the {@link PauseAwareClock}, because a day of short stalls would add up.
 */
final class Job {

  /** A shorter interval is likely to lose beats during any takeover. */
  private static final long FREQUENT_NANOS = 10 * SECOND;

  /** The longest interval that a new owner waits for if the job is already overdue. */
  private static final long AWAITED_NANOS_MAX = 60 * SECOND;

  /** The time that a beat needs to follow its slot to the next owner. */
  private static final long MOVE_NANOS = SECOND;

  /**
   * A report that is this early counts for the coming run, because the job's clock may be ahead.
   */
  private static final long EARLY_MILLIS = 5_000;

  /** The declared interval, or 0 if it is learned. */
  long intervalNanos;

  long graceNanos;

  @Nullable Cron cron;
  long runNanosMax;

  /** The last beat, the end of an announced silence, or the oldest start without an end. */
  long lastNanos;

  boolean isRunning;

  /** The latest start, while a run has not ended. */
  long startedNanos;

  /**
   * If the job was DEAD at the start of a run that has neither ended nor been reported as too long:
   * how many runs it had missed by then. Otherwise -1.
   */
  long missedBeforeRun = -1;

  /** The Unix time of the cron expression's next run, or 0 until it is needed. */
  private long nextEpochMillis;

  private long untilNextNanos;

  /** No verdict comes before this time, because the cluster could not receive beats. */
  private long heldUntilNanos;

  void declare(ClientSpec spec) {
    intervalNanos = spec.intervalNanos();
    graceNanos = spec.graceNanos();
    cron = spec.cron();
    runNanosMax = spec.runNanosMax();
    nextEpochMillis = 0;
  }

  void beat(long atNanos) {
    isRunning = false;
    missedBeforeRun = -1;
    nextEpochMillis = 0;
    lastNanos = atNanos;
    heldUntilNanos = atNanos;
  }

  void holdUntil(long nanos) {
    heldUntilNanos += Math.max(0, nanos - heldUntilNanos);
  }

  /** Returns the time from {@link #lastNanos} until the next run or the end of this one is due. */
  long waitNanos(long interval, PauseAwareClock clock) {
    if (isRunning) {
      long gapNanos = cron == null ? intervalNanos : cron.gapNanosMin();
      return runNanosMax > 0 ? runNanosMax : Math.max(graceNanos, gapNanos / 2);
    } else if (cron == null) {
      return interval;
    } else if (nextEpochMillis == 0) {
      long lastMillis = clock.epochMillisAt(lastNanos);
      nextEpochMillis = cron.nextMillis(lastMillis + EARLY_MILLIS);
      untilNextNanos = (nextEpochMillis - lastMillis) * MILLI;
    }
    return untilNextNanos;
  }

  /** Counts the runs since the last report whose grace is over. None is due while one goes on. */
  long missedRuns(PauseAwareClock clock) {
    long fromNanos = isRunning ? startedNanos : lastNanos;
    long lateNanos = clock.nowNanos() - graceNanos - fromNanos;
    if (lateNanos <= 0 || (isRunning && lateNanos + graceNanos < waitNanos(0, clock))) {
      return 0;
    } else if (cron == null) {
      return intervalNanos == 0 ? 0 : lateNanos / intervalNanos;
    }
    long millis = clock.epochMillisAt(fromNanos);
    return cron.countRuns((millis + EARLY_MILLIS) / 60_000, (millis + lateNanos / MILLI) / 60_000);
  }

  private long lateNanosMax() {
    return isRunning ? 0 : graceNanos;
  }

  /** Continues from a record. A job that may have failed to deliver a beat gets time to retry. */
  void restore(
      ClientRecord record,
      long interval,
      long retryNanos,
      PauseAwareClock clock,
      long nowEpochMillis) {
    long nowNanos = clock.nowNanos();
    long last =
        Math.max(
            Math.min(record.lastSeenEpochMillis(), nowEpochMillis), record.quietUntilEpochMillis());
    long agoMillis = nowEpochMillis - Math.max(0, last);
    long agoNanos = Math.max(-BeatHandler.QUIET_NANOS_MAX / 1_000_000, agoMillis) * 1_000_000;
    beat(nowNanos - agoNanos);
    isRunning = record.startedEpochMillis() > 0;
    missedBeforeRun = isRunning ? record.missedBeforeRun() : -1;
    startedNanos = nowNanos - Math.max(0, nowEpochMillis - record.startedEpochMillis()) * MILLI;
    if (record.silenceMillis() > 0) {
      // The last owner could receive beats until the move, so only the move itself needs time.
      holdUntil(nowNanos + MOVE_NANOS);
      holdUntil(lastNanos + record.silenceMillis() * 1_000_000);
    } else if (interval < FREQUENT_NANOS
        || agoNanos >= waitNanos(interval, clock) + lateNanosMax()) {
      holdUntil(nowNanos + retryNanos + (interval <= AWAITED_NANOS_MAX ? interval : 0));
    }
  }

  /** Whether a new owner would hold the job's verdicts, unless its record says otherwise. */
  boolean isHeldByTakeover(long interval, PauseAwareClock clock) {
    return interval < FREQUENT_NANOS || clock.nowNanos() - lastNanos >= waitNanos(interval, clock);
  }

  /** Returns the silence before which no verdict comes. */
  long heldNanos() {
    return heldUntilNanos - lastNanos;
  }

  /** Returns when the verdict after the given one is due. */
  long dueNanos(Verdict verdict, long waitNanos, long silenceNanosMax) {
    long allowed = waitNanos + lateNanosMax() / (verdict == Verdict.SUSPECT ? 1 : 2);
    long due = lastNanos + Math.min(allowed, silenceNanosMax);
    return due + Math.max(0, heldUntilNanos - due);
  }

  /** The reported phi rises evenly during the grace, from 0 to the threshold of DEAD. */
  double phi(long waitNanos, double deadPhi, long nowNanos) {
    return deadPhi * Math.max(0, nowNanos - lastNanos - waitNanos) / graceNanos;
  }

  ClientReasonText.Numbers numbers(
      long interval, ClientReasonText.Origin origin, double deadPhi, PauseAwareClock clock) {
    long nowNanos = clock.nowNanos();
    long silence = Math.max(0, nowNanos - lastNanos);
    return new ClientReasonText.Numbers(
        silence,
        Math.max(0, lastNanos - nowNanos),
        interval,
        intervalNanos > 0 ? ClientReasonText.Origin.AGREED : origin,
        silence / interval,
        0,
        phi(waitNanos(interval, clock), deadPhi, nowNanos),
        graceNanos);
  }

  /** Returns the reason of a job that is running or has a cron expression, otherwise null. */
  @Nullable String reason(boolean isLate, PauseAwareClock clock) {
    long waitNanos = waitNanos(0, clock);
    if (isRunning) {
      return "run started "
          + DurationText.rounded(clock.nowNanos() - lastNanos)
          + (isLate ? " ago and has not ended" : " ago")
          + "; its longest run time is "
          + DurationText.exact(waitNanos);
    }
    return cron == null
        ? null
        : (isLate ? "missed its run at " : "next run at ")
            + cron.text(nextEpochMillis)
            + ", with a grace of "
            + DurationText.exact(graceNanos);
  }
}
