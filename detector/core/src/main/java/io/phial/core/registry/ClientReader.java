package io.phial.core.registry;

import io.phial.Verdict;
import io.phial.core.phi.ArrivalModel;
import io.phial.core.phi.CalibratedModel;
import java.util.List;

/** Answers the queries of a {@link Shard} that depend on the time. Changes no client. */
final class ClientReader {
  private final PauseAwareClock clock;
  private final ClientTable clients;
  private final RowStorage records;
  private final ClientJudge judge;
  private final IntervalAdjuster pacing;

  ClientReader(
      PauseAwareClock clock, ClientTable clients, ClientJudge judge, IntervalAdjuster pacing) {
    this.clock = clock;
    this.clients = clients;
    this.records = clients.records();
    this.judge = judge;
    this.pacing = pacing;
  }

  double phi(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    long[] page = records.page(row);
    int at = records.at(row);
    long localNanos = clock.localNanos();
    return CalibratedModel.isEarly(page, at, localNanos)
        ? 0
        : judge.model(row).phi(page, at, localNanos);
  }

  ClientSnapshot snapshot(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    ClientReasonText.Numbers numbers = judge.numbers(row, clock.localNanos());
    Verdict verdict = judge.verdict(row);
    boolean isFinal = verdict == Verdict.DEAD || verdict == Verdict.LEFT;
    long suspectIn = judge.dueNanos(row, Verdict.ALIVE) - clock.localNanos();
    long deadIn = judge.dueNanos(row, Verdict.SUSPECT) - clock.localNanos();
    if (verdict == Verdict.SUSPECT && clients.is(row, RowFlags.CLOSED)) {
      deadIn = records.deadline(row) - clock.localNanos();
    }
    boolean suspected = verdict == Verdict.SUSPECT || isFinal;
    ClientSpec spec = clients.spec(row, numbers.intervalNanos());
    return new ClientSnapshot(
        spec,
        verdict,
        numbers.phi(),
        numbers.silenceNanos(),
        records.beats(row),
        numbers.lossRate(),
        suspected ? Math.min(suspectIn, -1) : suspectIn,
        isFinal ? Math.min(deadIn, -1) : deadIn,
        judge.explain(row, numbers),
        spec.cron() != null ? spec.cron().toString() : pacing.explain(row, numbers.lossRate()),
        judge.runsMissedWhileDead(row));
  }

  ClientRecord record(int row, String home, long nowNanos, long nowEpochMillis) {
    records.check(row);
    clock.input(nowNanos);
    long[] page = records.page(row);
    int at = records.at(row);
    ArrivalModel model = judge.model(row);
    boolean declared = clients.is(row, RowFlags.DECLARED);
    boolean known = declared || RowFlags.cadence(records.flags(row)) >= IntervalLearner.KNOWN;
    Job job = clients.jobs().of(row);
    long quiet =
        job != null
            ? job.lastNanos - nowNanos
            : model.lastArrivalNanos(page, at) - clock.localNanos();
    long silence = Math.max(0, -quiet);
    return new ClientRecord(
        clients.spec(
            row,
            declared
                ? clients.declaredNanos(row, model.intervalNanos(page, at))
                : clients.jobs().intervalNanos(row)),
        home,
        judge.verdict(row),
        judge.hasNeverCome(row) ? 0 : nowEpochMillis - silence / 1_000_000,
        known ? model.exported(page, at) : new byte[0],
        quiet > 0 ? nowEpochMillis + quiet / 1_000_000 : 0,
        records.sequence(row),
        List.of(),
        0,
        0,
        !judge.verdict(row).isOver() && judge.probes().neverAnswered(row),
        job != null && job.isRunning
            ? nowEpochMillis - (nowNanos - job.startedNanos) / 1_000_000
            : 0,
        judge.awaitsEndOfRun(row) && job != null ? job.missedBeforeRun : -1,
        ClientRecord.NO_LOG);
  }

  long silenceToHandOverMillis(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    Verdict verdict = judge.verdict(row);
    long interval = judge.intervalNanos(row);
    Job job = clients.jobs().of(row);
    if (verdict.isOver()) {
      return 0;
    } else if (job != null) {
      return job.isHeldByTakeover(interval, clock) ? 1 + job.heldNanos() / 1_000_000 : 0;
    }
    long silence = clock.localNanos() - judge.lastArrivalNanos(row);
    boolean isOverdue = verdict != Verdict.ALIVE || silence > 2 * interval;
    return isOverdue ? Math.max(0, silence / 1_000_000) : 0;
  }

  boolean isAnyHeardWithin(long nanos, long nowNanos) {
    clock.input(nowNanos);
    for (int row = 0; row < records.rowsBound(); row++) {
      if (records.isInUse(row) && !clients.is(row, RowFlags.UNHEARD)) {
        long last = judge.lastArrivalNanos(row);
        long silence = clock.localNanos() - last;
        if (silence >= 0 && silence < nanos && !judge.probes().neverAnswered(row)) {
          return true;
        }
      }
    }
    return false;
  }
}
