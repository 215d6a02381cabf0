package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.DurationText;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.record.Evidence;
import java.util.Objects;

/**
 * Applies the starts and ends of runs to the jobs of a shard. Only a success makes a DEAD job
 * ALIVE. Use it only on the shard's thread.
 *
 * <p>A report may wait for its owner for up to a minute. {@code readNanos} is when its access node
 * read it, and decides the order of reports and the duration of a run. An interval counts from the
 * report's arrival here, because the next report may be just as late.
 */
public final class JobRunHandler {

  private final ShardClock clock;
  private final ClientTable clients;
  private final ClientJudge judge;
  private final BeatHandler beats;

  JobRunHandler(ShardClock clock, ClientTable clients, ClientJudge judge, BeatHandler beats) {
    this.clock = clock;
    this.clients = clients;
    this.judge = judge;
    this.beats = beats;
  }

  /** Returns whether the client is a job with a run that has started and not ended. */
  public boolean isRunning(int row) {
    Job job = clients.jobs().of(row);
    return job != null && job.isRunning();
  }

  /** Returns the time from the start of a job's run to an instant, or -1 if none is going on. */
  public long runningNanos(int row, long atNanos) {
    return isRunning(row) ? Math.max(0, atNanos - job(row).startedNanos()) : -1;
  }

  /** Returns whether the client is a job whose schedule comes from an operator. */
  public boolean isExpected(int row) {
    return clients.hasExpectedSchedule(row);
  }

  /** Returns whether an operator has given this id a schedule, even if it is not registered yet. */
  public boolean isExpected(String id) {
    return clients.jobs().expectedSchedule(id) != null;
  }

  /** A run has started. */
  public void onStart(int row, long readNanos, long nowNanos) {
    clock.input(nowNanos);
    Job job = job(row);
    Verdict verdict = judge.verdict(row);
    // If each start moved the deadline, a job whose runs all hang would never be reported.
    boolean keepsDeadline = (job.isRunning() && !verdict.isOver()) || judge.awaitsEndOfRun(row);
    long missed = judge.runsMissedWhileDead(row);
    count(row);
    if (!keepsDeadline) {
      job.restart(nowNanos);
      job.onReport(readNanos);
    }
    job.onStart(readNanos);
    if (verdict == Verdict.DEAD) {
      job.setMissedBeforeRun(missed);
      judge.retire(row, clock.nowNanos());
    } else if (verdict == Verdict.ALIVE || keepsDeadline) {
      judge.arm(row);
    } else {
      change(row, Verdict.ALIVE, Evidence.BEAT, "run started");
    }
  }

  /** A run has succeeded. */
  public void onSuccess(int row, long readNanos, long nowNanos) {
    String reason = "run succeeded" + end(row, readNanos, nowNanos);
    String rest = job(row).hasDeadline() ? "" : "; it has no schedule, so no run is due";
    change(row, Verdict.ALIVE, Evidence.REPORTED, reason + rest);
  }

  /** A run has failed, for a reason that may be empty. */
  public void onFailure(int row, String how, long readNanos, long nowNanos) {
    String failed = judge.verdict(row) == Verdict.DEAD ? "still failing: run failed" : "run failed";
    String reason = failed + end(row, readNanos, nowNanos) + (how.isEmpty() ? "" : ": " + how);
    change(row, Verdict.DEAD, Evidence.REPORTED, reason);
  }

  /** Ends the run, and returns the words for its duration if it has reported its start. */
  private String end(int row, long readNanos, long nowNanos) {
    clock.input(nowNanos);
    long nanos = runningNanos(row, readNanos);
    if (judge.verdict(row) == Verdict.LEFT) {
      onStart(row, readNanos, nowNanos);
    } else {
      count(row);
    }
    // A run that had ended before a time of a cron expression cannot be the run for that time.
    clients.jobs().restart(row, job(row).hasCron() ? readNanos : nowNanos);
    job(row).onReport(readNanos);
    return nanos < 0 ? "" : " after " + DurationText.rounded(nanos);
  }

  private void count(int row) {
    beats.observe(row, false);
    beats.count(row);
    judge.clearSilenceState(row);
  }

  private Job job(int row) {
    return Objects.requireNonNull(clients.jobs().of(row));
  }

  private void change(int row, Verdict to, Evidence evidence, String reason) {
    judge.change(row, to, evidence, reason);
  }
}
