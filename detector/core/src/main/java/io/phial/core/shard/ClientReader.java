package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.record.ClientRecord;
import io.phial.core.spec.ClientSpec;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import java.util.List;

/** Answers the queries of a {@link Shard} that depend on the time. Changes no verdict. */
final class ClientReader {
  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final ClientJudge judge;
  private final IntervalAdjuster pacing;

  ClientReader(ShardClock clock, ClientTable clients, ClientJudge judge, IntervalAdjuster pacing) {
    this.clock = clock;
    this.clients = clients;
    this.storage = clients.storage();
    this.judge = judge;
    this.pacing = pacing;
  }

  double phi(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    return judge.deadlines().phi(row, nowNanos);
  }

  ClientSnapshot snapshot(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    Deadlines deadlines = judge.deadlines();
    ClientReasonText.Numbers numbers = judge.numbers(row);
    Verdict verdict = judge.verdict(row);
    Job job = clients.jobs().of(row);
    boolean hasDeadline = job == null ? !clients.isProbed(row) : job.hasDeadline();
    long deadlineNanos = deadlines.deadlineNanos(row, Verdict.DEAD);
    long deadNanos = verdict.isOver() ? deadlineNanos : deadlines.dueNanos(row, Verdict.DEAD);
    long suspectIn =
        hasDeadline ? deadlines.dueNanos(row, Verdict.SUSPECT) - nowNanos : Long.MAX_VALUE;
    long deadIn = hasDeadline ? deadNanos - nowNanos : Long.MAX_VALUE;
    ClientSpec spec = clients.spec(row, numbers.intervalNanos());
    return new ClientSnapshot(
        spec,
        verdict,
        numbers.phi(),
        numbers.silenceNanos(),
        storage.beats(row),
        numbers.lossRate(),
        verdict == Verdict.SUSPECT || verdict.isOver() ? Math.min(suspectIn, -1) : suspectIn,
        verdict.isOver() ? Math.min(deadIn, -1) : deadIn,
        hasDeadline ? deadlineNanos - clients.lastReportNanos(row) : -1,
        deadNanos - deadlineNanos,
        verdict.isOver() ? List.of() : deadlines.causes(row),
        judge.explain(row, numbers),
        spec.cron() != null ? spec.cron().toString() : pacing.explain(row, numbers.lossRate()),
        judge.runsMissedWhileDead(row));
  }

  ClientRecord record(int row, String home, long nowNanos, long nowEpochMillis) {
    storage.check(row);
    clock.input(nowNanos);
    long[] page = storage.page(row);
    int at = storage.at(row);
    boolean declared = clients.is(row, RowFlags.DECLARED);
    boolean known = declared || RowFlags.cadence(storage.flags(row)) >= IntervalLearner.KNOWN;
    Job job = clients.jobs().of(row);
    long quiet = clients.lastReportNanos(row) - nowNanos;
    long silence = Math.max(0, -quiet);
    boolean isAwaited = job == null && !judge.verdict(row).isOver();
    Deadlines deadlines = judge.deadlines();
    if (isAwaited && judge.verdict(row) == Verdict.UNKNOWN) {
      judge.rareFlags().savedUnknown.set(row);
    }
    long postponedMillis =
        judge.rareFlags().anyPostponed.get(row)
            ? Math.max(1, clock.epochMillisAt(deadlines.deadlineNanos(row, Verdict.DEAD)))
            : 0;
    return new ClientRecord(
        clients.spec(
            row,
            declared || job != null ? clients.declaredNanos(row, clients.intervalNanos(row)) : 0),
        home,
        judge.verdict(row),
        judge.hasNeverCome(row) ? 0 : nowEpochMillis - silence / 1_000_000,
        known ? PhiModel.exported(page, at) : new byte[0],
        quiet > 0 ? nowEpochMillis + quiet / 1_000_000 : 0,
        storage.sequence(row),
        null,
        0,
        isAwaited ? (silence - deadlines.blindNanosUntil(row, nowNanos)) / 1_000_000 : 0,
        isAwaited && deadlines.isExcused(row),
        !judge.verdict(row).isOver() && judge.agentChecks().neverAnswered(row),
        job != null && job.isRunning()
            ? nowEpochMillis - (nowNanos - job.startedNanos()) / 1_000_000
            : 0,
        judge.awaitsEndOfRun(row) && job != null ? job.missedBeforeRun() : -1,
        job != null ? job.deadlineBeforeJumpMillis() : postponedMillis,
        ClientRecord.NO_LOG,
        judge.checks().saved(row),
        isAwaited ? (clients.lastArrivalNanos(row) - judge.sureUntilNanos(row)) / 1_000_000 : 0);
  }

  /** Implements {@link Shard#isPastDeadline}. */
  boolean isPastDeadline(int row, long nowNanos) {
    storage.check(row);
    Job job = clients.jobs().of(row);
    return (job == null || job.hasDeadline())
        && nowNanos - judge.deadlines().deadlineNanos(row, Verdict.DEAD) > 0;
  }
}
