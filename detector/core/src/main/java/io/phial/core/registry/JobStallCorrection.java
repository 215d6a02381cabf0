package io.phial.core.registry;

import io.phial.Verdict;
import java.util.Objects;

/** Keeps the deadlines of jobs in place when a stall stops the clock of the timing wheel. */
final class JobStallCorrection {
  private final JobTable jobs;
  private final ClientJudge judge;
  private final PauseAwareClock clock;
  private long correctedNanos;

  JobStallCorrection(JobTable jobs, ClientJudge judge, PauseAwareClock clock) {
    this.jobs = jobs;
    this.judge = judge;
    this.clock = clock;
  }

  void onTick() {
    long stallNanos = clock.stalledNanos() - correctedNanos;
    if (stallNanos > 0) {
      correctedNanos += stallNanos;
      jobs.forEachRow(row -> correct(row, stallNanos));
    }
  }

  private void correct(int row, long stallNanos) {
    Verdict verdict = judge.verdict(row);
    if (verdict != Verdict.DEAD && verdict != Verdict.LEFT) {
      // A beat sent during the stall may still be on its way, or may have to be repeated.
      Job job = Objects.requireNonNull(jobs.of(row));
      long waitNanos = Math.min(stallNanos, judge.intervalNanos(row) + job.graceNanos);
      job.holdUntil(clock.nowNanos() + waitNanos);
      judge.arm(row);
    }
  }
}
