package io.phial.core.job;

import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;

import io.phial.Verdict;
import io.phial.common.DurationText;
import io.phial.core.clock.ShardClock;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.ClientType;
import io.phial.core.spec.Cron;
import io.phial.core.spec.Schedule;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The schedule of a job, and where it stands in it. A job is SUSPECT when half of its grace has
 * passed, and DEAD when all of it has or when a run takes too long. Instants are on the monotonic
 * clock. Only the next run of a cron expression comes from the wall clock.
 */
public final class Job {
  /** The {@link #silenceNanos} of a job that has never reported. */
  public static final long SILENCE_UNKNOWN = Long.MAX_VALUE;

  /** The wait of a job that has no schedule and is not running: 73 years. */
  private static final long NEVER_NANOS = Long.MAX_VALUE / 4;

  /**
   * A report that is this early counts for the coming run, because the job's clock may be ahead.
   */
  private static final long EARLY_MILLIS = 5_000;

  /**
   * Unless it declares more, a daily run that hangs is reported after an hour, not after twelve.
   */
  private static final long USUAL_RUN_NANOS_MAX = HOUR;

  /** Two nodes date the same instant a little differently. */
  private static final long ROUNDING_MILLIS = 1_000;

  /** The longest time between two runs, or 0 without a schedule. */
  long intervalNanos;

  long graceNanos;

  @Nullable Cron cron;
  long runNanosMax;

  /** The end of the last run, the oldest start without an end, or the start of the schedule. */
  private long lastNanos;

  /** When the access node read the last end or first start of a run. Unset before any report. */
  private long readNanos;

  private boolean hasReported;

  private boolean isRunning;

  /** When a node read the latest start, while a run has not ended. */
  private long startedNanos;

  /**
   * If the job was DEAD at the start of a run that has neither ended nor been reported as too long:
   * how many runs it had missed by then. Otherwise -1.
   */
  private long missedBeforeRun = -1;

  /** Its deadline in Unix time before the wall clock jumped, or 0 if it has reported since. */
  private long deadlineBeforeJumpMillis;

  /** The Unix time of the cron expression's next run, or 0 until it is needed. */
  private long nextEpochMillis;

  private long untilNextNanos;

  void declare(ClientSpec spec) {
    intervalNanos = spec.intervalNanos();
    graceNanos = spec.graceNanos();
    cron = spec.cron();
    runNanosMax = spec.runNanosMax();
    forgetNextRun();
  }

  /** Counts the schedule from this instant, with no run going on. */
  public void restart(long atNanos) {
    isRunning = false;
    missedBeforeRun = -1;
    deadlineBeforeJumpMillis = 0;
    lastNanos = atNanos;
    forgetNextRun();
  }

  /** Records when the access node read the job's latest report. */
  public void onReport(long readAtNanos) {
    readNanos = readAtNanos;
    hasReported = true;
  }

  /** Returns the time since the last report was read. A schedule's start is no report. */
  public long silenceNanos(long nowNanos) {
    return hasReported ? Math.max(0, nowNanos - readNanos) : SILENCE_UNKNOWN;
  }

  /** A run has started, and a node has read that at this instant. */
  public void onStart(long readAtNanos) {
    isRunning = true;
    startedNanos = readAtNanos;
  }

  /** Remembers the deadline that the job had, in Unix time, before the wall clock jumped. */
  public void onClockJump(long deadlineMillis) {
    deadlineBeforeJumpMillis = deadlineMillis;
  }

  /**
   * Keeps the time of day of the last report, if a step back of the wall clock would put that
   * report before the run that it was for. A job that is on time would then be overdue at once. A
   * report that the step leaves in the future always moves with it.
   */
  public void keepLastRun(long stepMillis, ShardClock clock) {
    long nowMillis = clock.epochMillisAt(clock.nowNanos());
    long lastMillis = clock.epochMillisAt(lastNanos);
    long beforeMillis = lastMillis - stepMillis;
    if (cron == null || isRunning || stepMillis >= 0 || beforeMillis > nowMillis) {
      return;
    }
    long nextMillis = cron.nextMillis(beforeMillis + EARLY_MILLIS);
    // If the clock is corrected, the report moves again. It must not then cover a run that is due.
    boolean isInGrace =
        nextMillis + graceNanos / MILLI > nowMillis - stepMillis
            && nextMillis > beforeMillis - stepMillis + EARLY_MILLIS;
    if ((nextMillis > nowMillis - stepMillis || isInGrace)
        && nextMillis > cron.nextMillis(lastMillis + EARLY_MILLIS)) {
      lastNanos -= stepMillis * MILLI;
      forgetNextRun();
    }
  }

  /** Sets {@link #missedBeforeRun()}. */
  public void setMissedBeforeRun(long runs) {
    missedBeforeRun = runs;
  }

  /** Returns what the job or its operator has declared. */
  public ClientType.Job declaration() {
    return new ClientType.Job(graceNanos, cron, runNanosMax);
  }

  /** Returns whether a cron expression gives the schedule. */
  public boolean hasCron() {
    return cron != null;
  }

  /** Returns the longest time between two runs, or 0 without a schedule. */
  public long intervalNanos() {
    return intervalNanos;
  }

  /** Returns how late a run may be. */
  public long graceNanos() {
    return graceNanos;
  }

  /** Returns the instant from which {@link #waitNanos} counts. */
  public long lastNanos() {
    return lastNanos;
  }

  /** Returns whether a run has started and not ended. */
  public boolean isRunning() {
    return isRunning;
  }

  /** Returns when a node read the start of the present run. */
  public long startedNanos() {
    return startedNanos;
  }

  /** Returns how many runs a DEAD job had missed before its present one, or -1. */
  public long missedBeforeRun() {
    return missedBeforeRun;
  }

  /** Returns its deadline in Unix time before the wall clock jumped, or 0. */
  public long deadlineBeforeJumpMillis() {
    return deadlineBeforeJumpMillis;
  }

  void forgetNextRun() {
    nextEpochMillis = 0;
  }

  /** Returns whether the job can be late: it is running, or has a schedule. */
  public boolean hasDeadline() {
    return isRunning || intervalNanos > 0;
  }

  /** Returns the time from {@link #lastNanos} until the next run or the end of this one is due. */
  public long waitNanos(ShardClock clock) {
    if (isRunning) {
      return longestRunNanos();
    } else if (cron == null) {
      return hasDeadline() ? intervalNanos : NEVER_NANOS;
    } else if (nextEpochMillis == 0) {
      long lastMillis = clock.epochMillisAt(lastNanos);
      nextEpochMillis = cron.nextMillis(lastMillis + EARLY_MILLIS);
      untilNextNanos = (nextEpochMillis - lastMillis) * MILLI;
    }
    return untilNextNanos;
  }

  private long longestRunNanos() {
    long gapNanos = cron == null ? intervalNanos : cron.gapNanosMin();
    return runNanosMax > 0
        ? runNanosMax
        : Math.min(USUAL_RUN_NANOS_MAX, Math.max(graceNanos, gapNanos / 2));
  }

  /**
   * Corrects the record of an owner that took a start without knowing of the success before it. The
   * job is DEAD if a run was missed or has hung since that success. All times are in Unix time.
   *
   * @param expected the schedule that an operator has set, or null. Either it or that of the record
   *     may be outdated, so a DEAD needs both.
   * @param otherStartsMillis starts without an end that the record may lack
   */
  public static ClientRecord afterSuccess(
      ClientRecord record,
      @Nullable Schedule expected,
      long successMillis,
      long... otherStartsMillis) {
    long startedMillis = record.startedEpochMillis();
    if (startedMillis < successMillis) {
      return record;
    }
    // The success has ended the runs before it.
    long firstStartMillis =
        LongStream.concat(
                LongStream.of(record.lastSeenEpochMillis()), LongStream.of(otherStartsMillis))
            .filter(millis -> millis >= successMillis)
            .reduce(startedMillis, Math::min);
    LastVerdict last = record.last();
    long ranMillis = last == null ? Long.MAX_VALUE : last.atEpochMillis() - firstStartMillis;
    ClientSpec edited = expected == null ? record.spec() : record.spec().withSchedule(expected);
    boolean isDead = true;
    for (ClientSpec spec : List.of(record.spec(), edited)) {
      Job job = new Job();
      job.declare(spec);
      boolean hasHung =
          record.isOver() && ranMillis >= job.longestRunNanos() / MILLI - ROUNDING_MILLIS;
      isDead &= hasHung || job.hasFailed(successMillis, firstStartMillis, startedMillis);
    }
    if (record.isOver() && isDead) {
      return record;
    }
    ClientRecord running = record.runningSince(firstStartMillis);
    String reason = "a run was missed or has not ended since the last success";
    var death = new LastVerdict(startedMillis, Verdict.DEAD, Evidence.SILENCE, reason);
    return isDead
        ? running.with(Verdict.DEAD, death.after(last), record.statedEpochMillis())
        : running;
  }

  /**
   * Corrects the record of a running job whose owner did not know of an earlier start, at this Unix
   * time. The job is DEAD if that run had hung by the record's start.
   */
  public static ClientRecord afterEarlierStart(
      ClientRecord record, @Nullable Schedule expected, long startMillis) {
    // No run can be missed between a success and a start at the same instant.
    return afterSuccess(record, expected, startMillis, startMillis);
  }

  /** Whether the first start after a success was too late, or had hung by the next start. */
  private boolean hasFailed(long lastMillis, long firstMillis, long nextMillis) {
    long dueMillis =
        cron == null
            ? lastMillis + intervalNanos / MILLI
            : cron.nextMillis(lastMillis + EARLY_MILLIS);
    return (intervalNanos > 0 && firstMillis - dueMillis > graceNanos / MILLI)
        || nextMillis - firstMillis >= longestRunNanos() / MILLI;
  }

  /** Counts the runs since the last report whose grace is over. None is due while one goes on. */
  public long missedRuns(ShardClock clock) {
    long fromNanos = isRunning && startedNanos - lastNanos > 0 ? startedNanos : lastNanos;
    long lateNanos = clock.nowNanos() - graceNanos - fromNanos;
    if (lateNanos <= 0 || (isRunning && lateNanos + graceNanos < waitNanos(clock))) {
      return 0;
    } else if (cron == null) {
      return intervalNanos == 0 ? 0 : lateNanos / intervalNanos;
    }
    long millis = clock.epochMillisAt(fromNanos);
    return cron.countRuns(millis + EARLY_MILLIS, millis + lateNanos / MILLI);
  }

  private long lateNanosMax() {
    return isRunning ? 0 : graceNanos;
  }

  /** Continues from a record. */
  public void restore(ClientRecord record, long nowNanos, long nowEpochMillis) {
    restart(nowNanos - ClientRecord.nanosSince(record.lastSeenEpochMillis(), nowEpochMillis));
    deadlineBeforeJumpMillis = record.unwatchedEpochMillis();
    isRunning = record.startedEpochMillis() > 0;
    missedBeforeRun = isRunning ? record.missedBeforeRun() : -1;
    startedNanos = nowNanos - ClientRecord.nanosSince(record.startedEpochMillis(), nowEpochMillis);
  }

  /** Returns when the job is DEAD, or SUSPECT, unless it reports. */
  public long deadlineNanos(boolean isDead, long silenceNanosMax, ShardClock clock) {
    long nanos = waitNanos(clock) + lateNanosMax() / (isDead ? 1 : 2);
    return lastNanos + (hasDeadline() ? Math.min(nanos, silenceNanosMax) : nanos);
  }

  /** The reported phi rises evenly during the grace, from 0 to the threshold of DEAD. */
  public double phi(double deadPhi, long atNanos, ShardClock clock) {
    return deadPhi * Math.max(0, atNanos - lastNanos - waitNanos(clock)) / graceNanos;
  }

  /** Returns the reason of a job, or null if it waits for its next run at an interval. */
  public @Nullable String reason(boolean isLate, ShardClock clock) {
    long waitNanos = waitNanos(clock);
    if (isRunning) {
      return "run started "
          + DurationText.rounded(clock.nowNanos() - lastNanos)
          + (isLate ? " ago and has not ended" : " ago")
          + "; its longest run time is "
          + DurationText.exact(waitNanos);
    } else if (!hasDeadline()) {
      return "it has no schedule, so no run is due";
    }
    return cron == null
        ? null
        : (isLate ? "missed its run at " : "next run at ")
            + cron.text(nextEpochMillis)
            + ", with a grace of "
            + DurationText.exact(graceNanos);
  }
}
