package io.phial.core.shard;

import static io.phial.common.Nanos.MILLI;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriod;
import io.phial.core.check.AgentCheckFailures;
import io.phial.core.clock.MajorityWallClock;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.Schedule;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.FailedCheck;
import java.util.Objects;

/** Adds clients to a shard, on registration or on takeover from a dead node. */
final class RegistrationHandler {
  private static final int NONE = ClientTable.NONE;

  private final ShardOptions options;
  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final ClientJudge judge;
  private final IntervalAdjuster pacing;
  private final BeatHandler beats;

  RegistrationHandler(
      ShardOptions options,
      ShardClock clock,
      ClientTable clients,
      ClientJudge judge,
      IntervalAdjuster pacing,
      BeatHandler beats) {
    this.options = options;
    this.clock = clock;
    this.clients = clients;
    this.storage = clients.storage();
    this.judge = judge;
    this.pacing = pacing;
    this.beats = beats;
  }

  /** Implements {@link Shard#register} for a validated spec. */
  int register(ClientSpec spec) {
    int row = clients.rowOf(spec.id());
    if (row == NONE) {
      row = add(spec);
      if (row != NONE) {
        start(row, spec);

        count(row, spec, false);
        String reason = ClientReasonText.registered(judge.numbers(row));
        judge.change(row, Verdict.ALIVE, Evidence.REGISTERED, reason);
      }
    } else if (isPerhapsLate(row, spec)) {
      declareAgain(row, spec.withIncarnation(clients.incarnation(row)));
    } else if (!isOutdated(row, spec)) {
      ClientReasonText.Numbers before = judge.numbers(row);
      long known = clients.incarnation(row);
      count(row, spec, known != 0 && spec.incarnation() == known);
      boolean restarted = known != 0 && spec.incarnation() != 0 && spec.incarnation() != known;
      beats.noteEndOfSilence(row);
      declareAgain(row, spec);
      beats.heard(row, Evidence.REGISTERED, before, restarted);
    }
    return row;
  }

  /** A datagram client asks for a session before its first beat. All others register with it. */
  private void count(int row, ClientSpec spec, boolean endsGap) {
    beats.observe(row, endsGap);
    if (spec.session() == 0) {
      beats.count(row);
    }
  }

  /**
   * True if the registration may predate the client's goodbye. Registrations queue behind beats and
   * goodbyes and go to several nodes. Counting a late one as a beat would revive a LEFT client and
   * then declare it DEAD. Its spec still applies, in case the client is alive and beats next.
   */
  private boolean isPerhapsLate(int row, ClientSpec spec) {
    return judge.verdict(row) == Verdict.LEFT
        && spec.session() != 0
        && spec.session() == storage.session(row)
        && spec.incarnation() != 0
        && spec.incarnation() <= clients.incarnation(row);
  }

  // Only a datagram for the current session can be a delayed copy. A client with a new session, a
  // connection or a request is alive. Its lower incarnation means that its clock went backwards.
  private boolean isOutdated(int row, ClientSpec spec) {
    boolean sameSession = spec.session() != 0 && spec.session() == storage.session(row);
    return sameSession && spec.incarnation() != 0 && spec.incarnation() < clients.incarnation(row);
  }

  /** Registers a service or changes what it declares, without a beat. Returns its row, or none. */
  int declare(ClientSpec spec) {
    int row = clients.rowOf(spec.id());
    if (row != NONE) {
      declareAgain(row, spec);
      return row;
    }
    row = add(spec);
    if (row != NONE) {
      start(row, spec);
    }
    return row;
  }

  /** Implements {@link Shard#onProbeFailed} for a validated spec. */
  void probeFailed(ClientSpec spec, FailedCheck check) {
    int known = clients.rowOf(spec.id());
    int row = known == NONE ? add(spec) : known;
    if (row == NONE) {
      return;
    }
    boolean isNextIncarnation =
        judge.verdict(row) == Verdict.LEFT
            && spec.incarnation() != 0
            && spec.incarnation() != clients.incarnation(row);
    if (isNextIncarnation) {
      declareAgain(row, spec);
      judge.clearSilenceState(row);
    } else if (clients.isViaBroker(row)) {
      // From now on, only the checks count.
      declareAgain(row, spec);
      if (!judge.verdict(row).isOver()) {
        judge.arm(row);
      }
    }
    if (known == NONE || isNextIncarnation) {
      start(row, spec);
      long waitNanos =
          Math.min(check.waitMillis() * 1_000_000L, clients.profile(row).silenceNanosMax());
      PhiModel.shift(storage.page(row), storage.at(row), waitNanos);
      judge.arm(row);
    }
    judge.onFailedCheck(row, check, known == NONE || isNextIncarnation || judge.hasNeverCome(row));
    if (isNextIncarnation) {
      judge.change(row, Verdict.UNKNOWN, Evidence.REGISTERED, judge.agentChecks().explain(row, ""));
    }
    conclude(row, spec, check);
  }

  /** The report may be late, so it ends neither an ALIVE client nor a later incarnation. */
  private void conclude(int row, ClientSpec spec, FailedCheck check) {
    Verdict verdict = judge.verdict(row);
    boolean isOpen =
        (verdict == Verdict.UNKNOWN || verdict == Verdict.SUSPECT)
            && spec.incarnation() >= clients.incarnation(row);
    if (verdict == Verdict.DEAD) {
      // A forgotten client would come back with its next check and be declared DEAD again.
      judge.retire(row, clock.nowNanos() + spec.intervalNanos());
    } else if (isOpen && check.state() == FailedCheck.State.FAILED) {
      judge.change(row, Verdict.DEAD, Evidence.REPORTED, check.cause());
    } else if (isOpen && check.state() == FailedCheck.State.CANCELLED) {
      declareAgain(row, spec);
      judge.change(row, Verdict.LEFT, Evidence.GOODBYE, check.cause());
    }
  }

  /** Implements {@link Shard#declareJob} for a validated spec. */
  int declareJob(ClientSpec declared) {
    int known = clients.rowOf(declared.id());
    boolean wasJob = known != NONE && judge.isJob(known);
    boolean keepsSchedule = wasJob && judge.verdict(known) != Verdict.LEFT;
    ClientSpec spec =
        (keepsSchedule ? clients.jobs().completed(known, declared) : declared).asJob();
    int row = known == NONE ? add(spec) : known;
    if (row == NONE) {
      return NONE;
    } else if (known == NONE) {
      start(row, spec);
    } else {
      declareAgain(row, spec);
    }
    if (!wasJob) {
      judge.clearSilenceState(row);
      clients.jobs().restart(row, clock.nowNanos());
    }
    if (!judge.verdict(row).isOver()) {
      judge.arm(row);
    }
    return row;
  }

  /** Implements {@link Shard#reschedule}. */
  void reschedule(int row, Schedule schedule) {
    ClientSpec known = clients.spec(row, judge.isJob(row) ? clients.intervalNanos(row) : 0);
    boolean hasLeft = judge.verdict(row) == Verdict.LEFT;
    if (known.preferences().viaBroker()) {
      known = known.withPreferences(IntervalPreferences.NONE);
    } else if (known.isJob() && schedule.isOf(known) && !hasLeft) {
      return;
    }
    boolean wasDue = known.isJob() && isRunDue(row);
    declareJob(known.withSession(0, 0).withSchedule(schedule));
    // A DEAD has no deadline, and its record must keep the schedule by which it was judged.
    if (!judge.verdict(row).isOver()) {
      clients.jobs().onReschedule(row);
    }
    if (hasLeft || (!known.isJob() && judge.verdict(row) == Verdict.SUSPECT)) {
      clients.jobs().restart(row, clock.nowNanos());
      judge.change(row, Verdict.UNKNOWN, Evidence.REGISTERED, "its next run is expected");
    } else if (!wasDue && isRunDue(row) && judge.verdict(row) != Verdict.DEAD) {
      // The job cannot have missed a time that nobody had asked for.
      clients.jobs().restart(row, clock.nowNanos());
      judge.arm(row);
    }
  }

  private boolean isRunDue(int row) {
    Job job = Objects.requireNonNull(clients.jobs().of(row));
    return !job.isRunning() && clock.nowNanos() - job.lastNanos() >= job.waitNanos(clock);
  }

  /** Implements {@link Shard#onMissing}. */
  void missing(ClientSpec spec) {
    int row = clients.rowOf(spec.id()) == NONE ? add(spec) : NONE;
    if (row != NONE) {
      start(row, spec);
      judge.rareFlags().maybePartitioned.set(row, judge.blind().isNodeAway());
      judge.change(row, Verdict.DEAD, Evidence.REGISTERED, ClientReasonText.neverCame());
    }
  }

  private int add(ClientSpec spec) {
    int row = clients.add(spec);
    int oldest = row == NONE ? judge.chooseEvicted() : NONE;
    // Repeats only if another shard claims the freed capacity first.
    while (oldest != NONE) {
      judge.forget(oldest);
      row = clients.add(spec);
      oldest = row == NONE ? judge.chooseEvicted() : NONE;
    }
    if (row == NONE) {
      return NONE;
    }
    judge.added(row);
    clients.traces().added(row, clock.nowNanos());
    return row;
  }

  private void start(int row, ClientSpec spec) {
    boolean declared = spec.intervalNanos() > 0;
    long assumed =
        spec.preferences().viaBroker()
            ? BrokerMessageHandler.ASSUMED_NANOS
            : options.learnIntervalNanosMax();
    long interval = declared ? spec.intervalNanos() : assumed;
    PhiModel.start(storage.page(row), storage.at(row), interval, clock.nowNanos());
    pacing.begins(row, interval);
    storage.flags(row, RowFlags.withCadence(storage.flags(row), 0));
    clients.candidateInterval(row, 0);
  }

  private void declareAgain(int row, ClientSpec spec) {
    long intervalNanos = PhiModel.intervalNanos(storage.page(row), storage.at(row));
    boolean fresh =
        (spec.incarnation() != 0 && spec.incarnation() != clients.incarnation(row))
            || clients.is(row, RowFlags.TCP) != (spec.transport() == Transport.TCP);
    boolean wasDeclared = clients.is(row, RowFlags.DECLARED);
    boolean wasJob = judge.isJob(row);
    judge.removed(row);
    clients.declare(
        row, judge.verdict(row) == Verdict.LEFT ? spec : clients.jobs().completed(row, spec));
    judge.added(row);
    if (fresh || wasJob || wasDeclared != clients.is(row, RowFlags.DECLARED)) {
      start(row, spec);
    } else {
      long interval = spec.intervalNanos() > 0 ? spec.intervalNanos() : intervalNanos;
      PhiModel.changeInterval(storage.page(row), storage.at(row), interval, clock.nowNanos());
      pacing.agreed(row);
    }
  }

  /** Implements {@link Shard#restore} for a validated spec. */
  int restore(ClientRecord record, long returnNanos, long nowEpochMillis) {
    ClientSpec spec = record.spec().isJob() ? record.spec().asJob() : record.spec();
    int known = clients.rowOf(spec.id());
    if (known != NONE || spec.anonymous()) {
      return known;
    }
    int row = add(spec);
    if (row == NONE) {
      return NONE;
    }
    start(row, spec);
    if (spec.isJob()) {
      restoreSchedule(row, record, returnNanos, nowEpochMillis);
    } else {
      restoreEstimate(row, record);
      restoreSilence(row, record, returnNanos, nowEpochMillis);
    }
    if (record.checks() != null) {
      judge.checks().restore(row, record.checks(), record.isOver(), nowEpochMillis);
    }
    if (record.neverAnswered()) {
      judge.agentChecks().put(row, AgentCheckFailures.RESTORED, true);
    }
    // The record's number stops replays, but the client may have sent higher ones since. Without
    // a number, assume that it has used its session.
    storage.sequence(row, record.sequence());
    clients.set(row, RowFlags.SEQUENCED, record.sequence() == BeatHandler.UNKNOWN);
    restoreVerdict(row, record, nowEpochMillis);
    return row;
  }

  /** Goes on counting the silence that was observed. The time since then is blind. */
  private void restoreSilence(int row, ClientRecord record, long returnNanos, long nowEpochMillis) {
    long nowNanos = clock.nowNanos();
    long observedNanos = record.silenceMillis() * MILLI;
    // A wall clock that has stepped back must not prolong an announced silence by that step.
    long quietNanos =
        quietNanos(
            record.quietUntilEpochMillis(), Math.max(nowEpochMillis, record.lastSeenEpochMillis()));
    long lastMillis = Math.max(record.lastSeenEpochMillis(), record.quietUntilEpochMillis());
    long ageNanos = lastMillis == 0 ? 0 : ClientRecord.nanosSince(lastMillis, nowEpochMillis);
    // A wall clock that is behind the last owner's must not undo what that one has observed.
    long silenceNanos = quietNanos > 0 ? -quietNanos : Math.max(observedNanos, ageNanos);
    PhiModel.shift(storage.page(row), storage.at(row), -silenceNanos);
    clients.set(row, RowFlags.UNHEARD, quietNanos == 0 || record.verdict() != Verdict.ALIVE);
    if (record.isOver()) {
      return;
    }
    SilenceState silenceState = clients.silenceState(row);
    long blindNanos = Math.max(0, silenceNanos - observedNanos);
    silenceState.period =
        BlindPeriod.ofOne(BlindCause.TAKEOVER, nowNanos - blindNanos, nowNanos, returnNanos);
    silenceState.onWaited(clients.lastArrivalNanos(row), record.waitedMillis() * MILLI);
    silenceState.isExcused = record.isExcused();
    silenceState.wasSuspect = record.verdict() == Verdict.SUSPECT;
    boolean wasOverdue =
        record.verdict() != Verdict.ALIVE && observedNanos >= clients.intervalNanos(row);
    silenceState.unsavedNanos = wasOverdue ? 0 : blindNanos;
    silenceState.wasPostponed = record.unwatchedEpochMillis() != 0;
    silenceState.isReturning = true;
    silenceState.backNanos = clients.lastArrivalNanos(row);
    silenceState.isQuiet = record.quietUntilEpochMillis() != 0;
    silenceState.announcedNanos = nowNanos - Long.MAX_VALUE / 4;
    judge.rareFlags().savedUnknown.set(row, record.verdict() == Verdict.UNKNOWN);
    LastVerdict last = record.last();
    if (record.verdict() == Verdict.SUSPECT
        && last != null
        && last.verdict() == Verdict.SUSPECT
        && last.evidence() == Evidence.CONNECTION_CLOSED) {
      long closedAgoNanos = ClientRecord.nanosSince(last.atEpochMillis(), nowEpochMillis);
      judge.markClosed(row, nowNanos - Math.min(closedAgoNanos, Math.max(0, silenceNanos)));
    }
  }

  /** A job's record has its last report. But no node may have taken one since. */
  private void restoreSchedule(
      int row, ClientRecord record, long returnNanos, long nowEpochMillis) {
    Job job = Objects.requireNonNull(clients.jobs().of(row));
    job.restore(record, clock.nowNanos(), nowEpochMillis);
    if (record.lastSeenEpochMillis() - nowEpochMillis > MajorityWallClock.APART_MILLIS_MAX) {
      // A wrong clock has written it. Unless it is corrected, each takeover begins the wait anew.
      clients.jobs().onClockStep(row);
    }
    clients.silenceState(row).period =
        BlindPeriod.ofOne(BlindCause.TAKEOVER, job.lastNanos(), clock.nowNanos(), returnNanos);
  }

  private void restoreEstimate(int row, ClientRecord record) {
    long[] page = storage.page(row);
    int at = storage.at(row);

    if (PhiModel.restore(page, at, record.estimator(), clock.nowNanos())) {
      long declaredNanos = record.spec().intervalNanos();
      if (clients.hasOwnInterval(row) && PhiModel.intervalNanos(page, at) > declaredNanos) {
        clients.overrule(row, declaredNanos);
      } else if (clients.is(row, RowFlags.DECLARED)) {
        PhiModel.changeInterval(page, at, declaredNanos, clock.nowNanos());
      } else {
        storage.flags(row, RowFlags.withCadence(storage.flags(row), IntervalLearner.KNOWN));
      }
    }
  }

  private static long quietNanos(long untilEpochMillis, long nowEpochMillis) {
    long millis = Math.max(0, untilEpochMillis - nowEpochMillis);
    return Math.min(PhiModel.INTERVAL_NANOS_MAX / 1_000_000, millis) * 1_000_000;
  }

  private void restoreVerdict(int row, ClientRecord record, long nowEpochMillis) {
    Verdict verdict = record.verdict();
    // A verdict that was published survives the takeover, so its end must be published too.
    Evidence evidence = record.isPublishedAlive() ? Evidence.TAKEOVER : Evidence.SILENCE;
    LastVerdict last = record.last();
    boolean isFailing = verdict == Verdict.DEAD || verdict == Verdict.SUSPECT;
    if (isFailing && last != null && last.verdict() == verdict) {
      evidence = last.evidence();
    }
    judge.restored(row, verdict, evidence);
    judge.rareFlags().deadByRecord.set(row, verdict == Verdict.DEAD);
    if (record.expires()) {
      judge.recheck(row, record.retentionLeftNanos(options.deadRetentionNanos(), nowEpochMillis));
      if (verdict == Verdict.DEAD && last != null) {
        judge.expireIfAlerted(row, ClientRecord.nanosSince(last.atEpochMillis(), nowEpochMillis));
      }
    } else if (verdict == Verdict.ALIVE && clients.is(row, RowFlags.UNHEARD)) {
      judge.change(row, Verdict.UNKNOWN, evidence, ClientReasonText.takeover(record.home()));
    }
  }
}
