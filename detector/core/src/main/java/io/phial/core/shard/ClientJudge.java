package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriod;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.check.AgentCheckFailures;
import io.phial.core.check.CheckTable;
import io.phial.core.check.CheckWindow;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.record.EnumCodes;
import io.phial.core.record.Evidence;
import io.phial.core.shard.VerdictChange.Onset;
import io.phial.core.spec.Profiles;
import io.phial.core.table.DeadRowQueue;
import io.phial.core.table.RowStorage;
import io.phial.core.table.TimingWheel;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.FailedCheck;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives a shard's verdicts when {@link Deadlines} says that they are due. Knows the allowed
 * transitions and their reasons.
 */
final class ClientJudge {
  /** Time between checks of a postponed verdict. Blind time shrinks when late reports come. */
  private static final long POSTPONED_NANOS = 500_000_000L;

  /** All clients may be postponed at once. Looking at them must not make the shard stall again. */
  private static final long POSTPONED_NANOS_PER_CLIENT = 20_000;

  /** Less blind time is not worth mentioning in a reason. */
  private static final long MENTIONED_NANOS = 1_000_000_000L;

  /** Time between checks whether a DEAD or LEFT client must stay registered. */
  private static final long EXPECTED_NANOS = 60_000_000_000L;

  /** A full shard looks at this many DEAD and LEFT rows before it drops a job. */
  private static final int EVICTION_LOOKS = 64;

  private final ShardOptions options;
  private final VerdictSink sink;
  private final ClientTable clients;
  private final RowStorage storage;
  private final TimingWheel wheel;
  private final DeadRowQueue retired = new DeadRowQueue();
  private final ShardClock clock;
  private final Profiles profiles;
  private final AgentCheckFailures agentChecks;
  private final CheckTable checks;
  private final BlindPeriods blind;
  private final Deadlines deadlines;
  private AlertCover alerts = AlertCover.NONE;
  private final ClientTraces traces;
  private final RareRowFlags rareFlags = new RareRowFlags();
  private final Map<BlindCause, OverdueClients> overdue = new EnumMap<>(BlindCause.class);
  final ServiceStateVersions versions;
  private final int[] counts = new int[EnumCodes.VERDICT_COUNT];
  private Set<String> expected = Set.of();

  ClientJudge(
      ShardOptions options,
      VerdictSink sink,
      ClientTable clients,
      TimingWheel wheel,
      BlindPeriods blind,
      ShardClock clock) {
    this.options = options;
    this.sink = sink;
    this.clients = clients;
    this.storage = clients.storage();
    this.wheel = wheel;
    this.versions = new ServiceStateVersions(clients);
    this.blind = blind;
    this.clock = clock;
    this.profiles = options.allProfiles();
    this.agentChecks = new AgentCheckFailures(clients, clients::lastArrivalNanos);
    this.checks = new CheckTable(clients, clock, sink::onFailedChecks);
    this.deadlines = new Deadlines(clients, blind, clock, options.reconnectGraceNanos());
    this.traces = new ClientTraces(clock, clients, deadlines);
  }

  Deadlines deadlines() {
    return deadlines;
  }

  BlindPeriods blind() {
    return blind;
  }

  ClientTraces traces() {
    return traces;
  }

  Profiles profiles() {
    return profiles;
  }

  AgentCheckFailures agentChecks() {
    return agentChecks;
  }

  CheckTable checks() {
    return checks;
  }

  RareRowFlags rareFlags() {
    return rareFlags;
  }

  void recheck(int row, long inNanos) {
    storage.deadline(row, clock.nowNanos() + inNanos);
    wheel.schedule(row);
  }

  /** Expects beats at this interval from now on, and moves the deadline of an ALIVE client. */
  void expect(int row, long intervalNanos) {
    PhiModel.changeInterval(storage.page(row), storage.at(row), intervalNanos, clock.nowNanos());
    if (verdict(row) == Verdict.ALIVE) {
      arm(row);
    }
  }

  boolean isJob(int row) {
    return clients.jobs().contains(row);
  }

  Verdict verdict(int row) {
    return RowFlags.verdict(storage.flags(row));
  }

  int count(Verdict verdict) {
    return counts[EnumCodes.of(verdict)];
  }

  /** Records a failed check. Its agent has found this node, so a restart explains nothing more. */
  void onFailedCheck(int row, FailedCheck check, boolean isNew) {
    agentChecks.put(row, check, isNew || agentChecks.neverAnswered(row));
    SilenceState silenceState = clients.silenceStateIfAny(row);
    if (silenceState != null && deadlines.isReturning(row) && !verdict(row).isOver()) {
      if (deadlines.blindTime(row).has(BlindCause.RESTART)) {
        // The agent was looking for the cluster, so only from now on does silence count.
        long fromNanos =
            silenceState.period == null ? silenceState.backNanos : silenceState.period.fromNanos();
        fromNanos = Nanos.earlier(fromNanos, clock.nowNanos());
        silenceState.period = BlindPeriod.ofOne(BlindCause.RESTART, fromNanos, clock.nowNanos(), 0);
      }
      silenceState.isReturning = false;
      arm(row);
    }
  }

  /** Notes that a probe has no result. That is Phial's own trouble, so it makes nobody DEAD. */
  void onUnprobed(int row, String why) {
    ProbeState probe = Objects.requireNonNull(clients.probe(row));
    if (!probe.isBlind()) {
      SilenceState silenceState = clients.silenceStateIfAny(row);
      boolean hasWaited = silenceState != null && silenceState.wasPostponed;
      probe.blindSinceNanos = clock.nowNanos() - (hasWaited ? BlindPeriods.ALERT_AFTER_NANOS : 0);
    }
    probe.trouble = why;
    Verdict verdict = verdict(row);
    if (verdict.isOver()) {
      return;
    } else if (verdict != Verdict.UNKNOWN
        || RowFlags.evidence(storage.flags(row)) == Evidence.TAKEOVER) {
      change(row, Verdict.UNKNOWN, Evidence.SILENCE, explainProbed(row, probe));
    } else {
      arm(row);
    }
  }

  /** Forgets what was known about a client's silence, because it has been heard. */
  void clearSilenceState(int row) {
    SilenceState before = clients.silenceStateIfAny(row);
    boolean wasUnheard = clients.is(row, RowFlags.UNHEARD);
    clients.set(row, RowFlags.CLOSED | RowFlags.UNHEARD, false);
    clients.clearSilenceState(row);
    if (before == null) {
      return;
    }
    long nowNanos = clock.nowNanos();
    if (wasUnheard) {
      before.backNanos = nowNanos;
      before.unwatchedNanos = before.period == null ? 0 : nowNanos - before.period.fromNanos();
    }
    // It may not have got this node's answer, and go on looking for the restarted cluster.
    boolean isReturning = before.isReturning && blind.isAnyAfter(nowNanos);
    if (isReturning || before.isJustBack(nowNanos)) {
      SilenceState after = clients.silenceState(row);
      after.isReturning = isReturning;
      after.backNanos = before.backNanos;
      after.unwatchedNanos = before.unwatchedNanos;
    }
  }

  /** Implements {@link Shard#onAccessNodeLost}. */
  void accessNodeLost(int row, String node) {
    long nowNanos = clock.nowNanos();
    if (verdict(row) == Verdict.ALIVE
        && !isJob(row)
        && nowNanos - clients.lastArrivalNanos(row) >= 0) {
      clients.silenceState(row).period =
          BlindPeriod.ofOne(BlindCause.NODE_LOST, nowNanos, nowNanos, blind.failoverNanos());
      clients.set(row, RowFlags.UNHEARD, true);
      change(row, Verdict.UNKNOWN, Evidence.TAKEOVER, ClientReasonText.accessNodeLost(node));
    }
  }

  /** Counts a row after it was added or its spec changed. */
  void added(int row) {
    count(row, 1);
  }

  /** Removes a row from the counts before it is removed or its spec changes. */
  void removed(int row) {
    count(row, -1);
  }

  private void count(int row, int change) {
    Verdict verdict = verdict(row);
    counts[EnumCodes.of(verdict)] += change;
    // Any token can add anonymous clients, so they must not be able to delay the others.
    if (!verdict.isOver() && !isJob(row) && !clients.is(row, RowFlags.ANONYMOUS)) {
      blind.services().add(change, verdict == Verdict.SUSPECT ? change : 0);
    }
  }

  private void become(int row, Verdict verdict, Evidence evidence) {
    boolean before = verdict(row).isOver();

    count(row, -1);
    storage.flags(row, RowFlags.with(storage.flags(row), verdict, evidence));
    count(row, 1);
    if (verdict != Verdict.SUSPECT && verdict != Verdict.DEAD) {
      rareFlags.suspectAtCeiling.clear(row);
      rareFlags.deadAtCeiling.clear(row);
      rareFlags.maybePartitioned.clear(row);
    }
    if (before) {
      rareFlags.deadByRecord.clear(row);
      rareFlags.expired.clear(row);
      retired.remove(row);
    }
    if (verdict.isOver()) {
      retired.add(row);
    }
  }

  /** Drops a DEAD or LEFT client for good. */
  void forget(int row) {
    sink.onForgotten(row);
    freed(row);
    clients.remove(row);
  }

  /** A row is about to be freed. */
  void freed(int row) {
    agentChecks.remove(row);
    checks.remove(row);
    count(row, -1);
    rareFlags.freed(row);
    versions.clear(row);
    wheel.remove(row);
    if (verdict(row).isOver()) {
      retired.remove(row);
    }
  }

  /** A client moved to another row; its old one is about to be freed. */
  void moved(int from, int to) {
    rareFlags.moved(from, to);
    versions.moved(from, to);
    wheel.moved(from, to);
    if (verdict(to).isOver()) {
      retired.moved(from, to);
    }
  }

  /**
   * Chooses the DEAD or LEFT row that a full shard drops, or returns {@link ClientTable#NONE}. It
   * prefers old rows, takes a DEAD job only if it finds nothing else, and spares expected clients.
   */
  int chooseEvicted() {
    int job = ClientTable.NONE;
    for (int i = Math.min(EVICTION_LOOKS, count(Verdict.DEAD) + count(Verdict.LEFT)); i > 0; i--) {
      int row = retired.oldest();
      if (!isExpected(row)) {
        if (!isJob(row) || verdict(row) == Verdict.LEFT || clients.is(row, RowFlags.ANONYMOUS)) {
          return row;
        }
        job = job == ClientTable.NONE ? row : job;
      }
      retired.remove(row);
      retired.add(row);
    }
    if (job != ClientTable.NONE) {
      sink.onJobEvicted(clients.id(job));
    }
    return job;
  }

  void keepRegistered(Set<String> ids) {
    expected = ids;
    if (!rareFlags.expired.isEmpty()) {
      ids.stream()
          .mapToInt(clients::rowOf)
          .filter(row -> row != ClientTable.NONE)
          .forEach(rareFlags.expired::clear);
    }
  }

  void keepAlerted(AlertCover cover) {
    alerts = cover;
  }

  /** Ends the retention of a restored row at once, if that is over and an alert covers the row. */
  void expireIfAlerted(int row, long deadForNanos) {
    if (deadForNanos >= options.deadRetentionNanos() && !isExpected(row)) {
      rareFlags.expired.set(row, alerts.covers(clients.id(row)));
    }
  }

  private boolean isExpected(int row) {
    return !expected.isEmpty() && expected.contains(clients.id(row));
  }

  /** Whether the row only stands for an expected client. */
  boolean hasNeverCome(int row) {
    // The start of a run leaves a job DEAD, but the job has come.
    Job job = clients.jobs().of(row);
    return verdict(row) == Verdict.DEAD && isUnproven(row) && (job == null || !job.isRunning());
  }

  /** Whether the client is registered, but has given no sign of life yet. */
  boolean isUnproven(int row) {
    return verdict(row) != Verdict.ALIVE
        && RowFlags.evidence(storage.flags(row)) == Evidence.REGISTERED;
  }

  /** Gives a row its previous verdict after a takeover. */
  void restored(int row, Verdict verdict, Evidence evidence) {
    become(row, verdict, evidence);
    if (verdict.isOver()) {
      retire(row, clock.nowNanos());
    } else {
      arm(row);
    }
  }

  /** Whether a DEAD job has started a run that may yet take too long. */
  boolean awaitsEndOfRun(int row) {
    Job job = clients.jobs().of(row);
    return job != null && job.missedBeforeRun() >= 0 && verdict(row) == Verdict.DEAD;
  }

  /** Keeps a DEAD or LEFT row for the retention time, counted from the given time. */
  void retire(int row, long fromNanos) {
    if (awaitsEndOfRun(row)) {
      arm(row);
      return;
    }
    rareFlags.postponed(row, null);
    rareFlags.expired.clear(row);
    storage.deadline(row, fromNanos + options.deadRetentionNanos());
    wheel.schedule(row);
  }

  /** Looks at a row whose time has come. Returns true if the caller should free the row. */
  boolean onDue(int row) {
    Verdict verdict = verdict(row);
    if (verdict.isOver() && !awaitsEndOfRun(row)) {
      boolean stays = isExpected(row) || (verdict == Verdict.DEAD && isJob(row));
      if (!stays && verdict == Verdict.DEAD) {
        boolean isAlerted = alerts.covers(clients.id(row));
        rareFlags.expired.set(row, isAlerted);
        stays = isAlerted || !alerts.isKnown();
      }
      if (stays) {
        recheck(row, EXPECTED_NANOS);
      }
      return !stays;
    }
    long nowNanos = clock.nowNanos();
    Verdict next = next(verdict);
    boolean isLate = deadlines.deadlineNanos(row, next) - nowNanos <= 0;
    if (isLate && deadlines.dueNanos(row, next) - nowNanos <= 0) {
      if (verdict == Verdict.DEAD) {
        onRunTooLong(row);
      } else if (clients.isProbed(row)) {
        String trouble = Objects.requireNonNull(clients.probe(row)).trouble;
        onUnprobed(row, trouble.isEmpty() ? "its last call has not ended" : trouble);
      } else {
        worsen(row, next);
      }
    } else if (isLate
        && verdict == Verdict.ALIVE
        && !isJob(row)
        && deadlines.deadlineNanos(row, Verdict.DEAD) - nowNanos <= 0) {
      change(row, Verdict.UNKNOWN, Evidence.TAKEOVER, ClientReasonText.overdue());
    } else {
      arm(row);
    }
    return false;
  }

  /** Returns the verdict that follows if a client stays silent. */
  private static Verdict next(Verdict verdict) {
    return verdict == Verdict.SUSPECT || verdict == Verdict.DEAD ? Verdict.DEAD : Verdict.SUSPECT;
  }

  /** Reports the run of a DEAD job that has taken too long. */
  private void onRunTooLong(int row) {
    Job job = Objects.requireNonNull(clients.jobs().of(row));
    String missed =
        job.missedBeforeRun() == 0 ? "" : "; runs missed before it: " + job.missedBeforeRun();
    String reason = "still failing: " + jobReason(row, true) + missed + blindReason(row);
    job.setMissedBeforeRun(-1);
    change(row, Verdict.DEAD, Evidence.SILENCE, reason + partitionReason(row));
  }

  /** True if the client may be alive beyond this node's reach. */
  boolean mayBePartitioned(int row) {
    if (isReported(row)) {
      return false;
    } else if (isJob(row)) {
      long lastNanos = Objects.requireNonNull(clients.jobs().of(row)).lastNanos();
      return blind.isInMinority()
          || blind.hasNodeGoneAfter(lastNanos)
          || blind.mayHaveWaitedForTakeover(lastNanos);
    } else if (clients.is(row, RowFlags.UNHEARD)) {
      return true;
    }
    return verdict(row) == Verdict.DEAD
        ? rareFlags.maybePartitioned.get(row)
        : deadlines.blindTime(row).mayBeCutOff()
            || isUnheardSinceTakeover(row)
            || blind.hasNodeGoneAfter(clients.lastHeardNanos(row))
            || mayHaveGoneToAwayNode(row);
  }

  /** A client that a node has sent away may have found the one that is out of reach. */
  private boolean mayHaveGoneToAwayNode(int row) {
    SilenceState silence = clients.silenceStateIfAny(row);
    return blind.isNodeAway()
        && silence != null
        && silence.isDisconnected
        && !silence.isStillConnected
        && !clients.is(row, RowFlags.CLOSED);
  }

  private boolean isUnheardSinceTakeover(int row) {
    return clients.is(row, RowFlags.UNHEARD)
        || blind.mayHaveWaitedForTakeover(clients.lastHeardNanos(row));
  }

  boolean isReported(int row) {
    return RowFlags.evidence(storage.flags(row)) == Evidence.REPORTED;
  }

  private String partitionReason(int row) {
    if (!mayBePartitioned(row)) {
      return "";
    } else if (mayHaveGoneToAwayNode(row) && !isUnheardSinceTakeover(row)) {
      return ClientReasonText.sentAway();
    }
    return isJob(row)
        ? ClientReasonText.mayBeElsewhere()
        : ClientReasonText.maybePartitioned(isUnheardSinceTakeover(row));
  }

  private String blindReason(int row) {
    long nanos = deadlines.dueNanos(row, Verdict.DEAD) - deadlines.deadlineNanos(row, Verdict.DEAD);
    return nanos < MENTIONED_NANOS ? "" : ClientReasonText.blind(nanos, mainCause(row));
  }

  private BlindCause mainCause(int row) {
    return deadlines.causes(row).get(0);
  }

  private static boolean mayChange(Verdict from, Verdict to) {
    return switch (from) {
      case UNKNOWN, ALIVE, SUSPECT -> to != from;
      case DEAD -> to == Verdict.ALIVE || to == Verdict.LEFT;
      case LEFT -> to == Verdict.ALIVE || to == Verdict.UNKNOWN;
    };
  }

  private boolean isAtCeiling(int row, Verdict verdict) {
    return (verdict == Verdict.DEAD ? rareFlags.deadAtCeiling : rareFlags.suspectAtCeiling)
        .get(row);
  }

  private String ceilingReason(int row, Verdict verdict) {
    return isAtCeiling(row, verdict) ? ClientReasonText.ceiling(deadlines.ceilingNanos(row)) : "";
  }

  private void worsen(int row, Verdict to) {
    ClientReasonText.Numbers numbers = numbers(row);
    boolean isClosed =
        clients.is(row, RowFlags.CLOSED)
            && clients.silenceState(row).closedNanos - clock.nowNanos() <= 0;
    String reason;
    if (isClosed && clients.isViaBroker(row)) {
      reason = ClientReasonText.offline(numbers);
    } else if (isClosed) {
      reason =
          to == Verdict.DEAD ? ClientReasonText.notBack(numbers) : ClientReasonText.closed(numbers);
    } else {
      reason = silence(row, numbers);
      boolean isAtCeiling =
          numbers.graceNanos() == 0 && deadlines.phiNanos(row, to) > deadlines.ceilingNanos(row);
      (to == Verdict.DEAD ? rareFlags.deadAtCeiling : rareFlags.suspectAtCeiling)
          .set(row, isAtCeiling);
    }
    rareFlags.maybePartitioned.set(row, mayBePartitioned(row));
    reason = agentChecks.explain(row, reason) + ceilingReason(row, to) + blindReason(row);
    traces.onWorseVerdict(row);
    Evidence evidence = isClosed ? Evidence.CONNECTION_CLOSED : Evidence.SILENCE;
    change(row, to, evidence, reason + partitionReason(row));
  }

  /** The connection ended without a goodbye. */
  void closed(int row) {
    Verdict verdict = verdict(row);
    long nowNanos = clock.nowNanos();
    if (verdict.isOver()) {
      return;
    } else if (clients.is(row, RowFlags.ANONYMOUS)) {
      // Nothing could tell its next connection from another client's, so there is no wait.
      change(row, Verdict.DEAD, Evidence.CONNECTION_CLOSED, ClientReasonText.closed(numbers(row)));
      return;
    }
    boolean isQuiet = verdict == Verdict.ALIVE && clients.lastArrivalNanos(row) - nowNanos > 0;
    if (isQuiet || isJob(row)) {
      // These clients have said when they will be back.
      return;
    } else if (clients.timeoutGraceNanos(row) > 0) {
      // So has this one, but not how long it needs to find the only node that still answers.
      if (blind.isInMinority() && clients.silenceState(row).period == null) {
        clients.silenceState(row).period = deadlines.detour(nowNanos, clients.intervalNanos(row));
      }
      return;
    }
    markClosed(row, nowNanos);
    if (verdict == Verdict.SUSPECT) {
      arm(row);
    } else {
      String reason = ClientReasonText.closed(numbers(row));
      change(row, Verdict.SUSPECT, Evidence.CONNECTION_CLOSED, reason);
    }
  }

  /** Counts a client's connection as closed from this instant, unless it closed before. */
  void markClosed(int row, long atNanos) {
    SilenceState silenceState = clients.silenceState(row);
    boolean wasClosed = clients.is(row, RowFlags.CLOSED);
    silenceState.closedNanos =
        wasClosed ? Nanos.earlier(silenceState.closedNanos, atNanos) : atNanos;
    clients.set(row, RowFlags.CLOSED, true);
  }

  /**
   * Schedules the next look at a row, and notes whether its verdict has waited for too long. An
   * ALIVE service gets a look once per interval, because later beats can move its deadline earlier.
   */
  void arm(int row) {
    long nowNanos = clock.nowNanos();
    Verdict verdict = verdict(row);
    long lookNanos = deadlines.deadlineNanos(row, next(verdict));
    BlindCause cause = null;
    ProbeState probe = clients.probe(row);
    if (probe != null && probe.isBlind()) {
      lookNanos = nowNanos + POSTPONED_NANOS;
      boolean isLong = nowNanos - probe.blindSinceNanos >= BlindPeriods.ALERT_AFTER_NANOS;
      cause = isLong ? BlindCause.NOT_PROBED : null;
    } else if (lookNanos - nowNanos <= 0) {
      long againNanos = Math.max(POSTPONED_NANOS, storage.size() * POSTPONED_NANOS_PER_CLIENT);
      lookNanos = Nanos.earlier(deadlines.dueNanos(row, next(verdict)), nowNanos + againNanos);
      cause = deadlines.isPostponedTooLong(row) ? mainCause(row) : null;
    } else if (verdict == Verdict.ALIVE && !isJob(row)) {
      long lastNanos = Nanos.later(clients.lastArrivalNanos(row), nowNanos);
      lookNanos = Nanos.earlier(lookNanos, lastNanos + clients.intervalNanos(row));
      forgetSettled(row);
    }
    if (cause != null && !rareFlags.isPostponed(row, cause)) {
      overdue(cause).add(clients.id(row), nowNanos);
    }
    rareFlags.postponed(row, cause);
    storage.deadline(row, lookNanos);
    wheel.schedule(row);
  }

  OverdueClients overdue(BlindCause cause) {
    return overdue.computeIfAbsent(cause, first -> new OverdueClients());
  }

  private void forgetSettled(int row) {
    SilenceState silenceState = clients.silenceStateIfAny(row);
    if (silenceState != null && silenceState.isReturning && !deadlines.isReturning(row)) {
      silenceState.isReturning = false;
      if (!silenceState.isQuiet && !clients.is(row, RowFlags.CLOSED)) {
        clients.clearSilenceState(row);
      }
    }
  }

  /**
   * Changes a verdict and publishes the change.
   *
   * @throws IllegalStateException if the transition is not allowed; the verdict is unchanged
   */
  void change(int row, Verdict to, Evidence evidence, String reason) {
    long nowNanos = clock.nowNanos();
    Verdict from = verdict(row);
    Evidence before = RowFlags.evidence(storage.flags(row));
    boolean isNextIncarnation =
        from == to && (evidence == Evidence.REPORTED || to == Verdict.DEAD) && isJob(row);
    if (!mayChange(from, to)
        && !isNextIncarnation
        && !(before == Evidence.TAKEOVER && clients.isProbed(row))) {
      throw new IllegalStateException("id=" + clients.id(row) + " from=" + from + " to=" + to);
    }
    double phi = deadlines.phi(row, nowNanos);
    Onset onset = onset(row, to, nowNanos);
    become(row, to, evidence);
    if (to.isOver()) {
      checks.onEnd(row, onset.sinceNanos());
      retire(row, nowNanos);
    } else {
      arm(row);
    }
    if (to == Verdict.UNKNOWN || (to == Verdict.ALIVE && before != Evidence.TAKEOVER)) {
      checks.onInterrupted(row);
    }
    sink.onVerdict(
        row,
        new VerdictChange(
            clients.id(row), from, to, evidence, before, phi, reason, nowNanos, onset));
  }

  /** Dates the change of state that a verdict is about to report. */
  private Onset onset(int row, Verdict to, long nowNanos) {
    ProbeState probe = clients.probe(row);
    CheckWindow window = to == Verdict.DEAD ? checks.of(row) : null;
    long missedNanos =
        Nanos.earlier(nowNanos, clients.lastArrivalNanos(row) + clients.intervalNanos(row));
    if (window != null && window.isFailing()) {
      return new Onset(window.failingSinceNanos() - window.gapNanos(), window.failingSinceNanos());
    } else if (probe != null && probe.isBlind()) {
      // A check stands for one interval from its call, however late its result has come.
      long dueNanos =
          clients.lastArrivalNanos(row) - probe.callDurationNanos + clients.intervalNanos(row);
      return new Onset(
          to == Verdict.UNKNOWN ? Nanos.earlier(nowNanos, dueNanos) : probe.blindSinceNanos,
          nowNanos);
    } else if ((to == Verdict.ALIVE || to == Verdict.LEFT) && !isJob(row)) {
      // Its report may have waited for as long as this node was blind.
      long sinceNanos = nowNanos - checks.passingNanos(row);
      return new Onset(
          probe == null || to == Verdict.LEFT
              ? Nanos.earlier(
                  sinceNanos, beforeReturnNanos(row, blindSinceNanos(row, nowNanos), nowNanos))
              : nowNanos - probe.gapNanos,
          sinceNanos);
    } else if (to == Verdict.UNKNOWN && !isJob(row) && !verdict(row).isOver()) {
      long knownNanos = knownUntilNanos(row, missedNanos);
      return new Onset(knownNanos, knownNanos);
    } else if (to != Verdict.DEAD
        || isJob(row)
        || isUnproven(row)
        || agentChecks.neverAnswered(row)) {
      return new Onset(nowNanos, nowNanos);
    } else if (clients.is(row, RowFlags.CLOSED)) {
      missedNanos = Nanos.earlier(missedNanos, clients.silenceState(row).closedNanos);
    } else if (missedNanos == nowNanos) {
      // It has reported its failure, and may have tried to for as long as this node was blind.
      return new Onset(beforeReturnNanos(row, blind.startBefore(nowNanos), nowNanos), nowNanos);
    }
    // A beat that was due while this node was blind may have come.
    long seenNanos = deadlines.blindTime(row).withoutMassFailures().firstSeen(missedNanos);
    SilenceState silenceState = clients.silenceStateIfAny(row);
    if (silenceState != null && silenceState.period != null) {
      // A record says how much of the silence was observed, but not which part.
      long unseenNanos =
          missedNanos + silenceState.period.causeEndNanos() - silenceState.period.fromNanos();
      if (clients.is(row, RowFlags.CLOSED)) {
        unseenNanos = Nanos.earlier(unseenNanos, silenceState.closedNanos);
      }
      seenNanos = Nanos.later(seenNanos, unseenNanos);
    }
    return new Onset(knownUntilNanos(row, missedNanos), Nanos.earlier(nowNanos, seenNanos));
  }

  /**
   * Returns an instant, or that of the client's record if it has only just found this node. It may
   * have been trying to report since then, which is longer than this node was blind.
   */
  private long beforeReturnNanos(int row, long nanos, long nowNanos) {
    SilenceState silence = clients.silenceStateIfAny(row);
    return silence != null && silence.isJustBack(nowNanos)
        ? Nanos.earlier(nanos, silence.backNanos - silence.unwatchedNanos)
        : nanos;
  }

  /** A service counts as up until its first missed beat, unless its last one may have waited. */
  private long knownUntilNanos(int row, long missedNanos) {
    long sureNanos = sureUntilNanos(row);
    return sureNanos == clients.lastArrivalNanos(row)
        ? missedNanos
        : Nanos.earlier(sureNanos, missedNanos);
  }

  /**
   * Returns until when a service was surely alive. A beat that was read at the end of a blind time
   * may be as old as that time.
   */
  long sureUntilNanos(int row) {
    long lastNanos = clients.lastArrivalNanos(row);
    SilenceState silenceState = clients.silenceStateIfAny(row);
    long waitedNanos = silenceState == null ? 0 : silenceState.waitedNanos(lastNanos);
    // A record already says how long its last beat may have waited at the node that read it.
    boolean isFromRecord =
        clients.is(row, RowFlags.UNHEARD)
            && silenceState != null
            && silenceState.period != null
            && silenceState.period.cause() == BlindCause.TAKEOVER;
    return Nanos.earlier(
        lastNanos - waitedNanos, isFromRecord ? lastNanos : blindSinceNanos(row, lastNanos));
  }

  private long blindSinceNanos(int row, long nanos) {
    if (!blind.isAnyNear(nanos)) {
      return nanos;
    }
    return clients.isViaBroker(row) ? blind.brokerStartBefore(nanos) : blind.startBefore(nanos);
  }

  private ClientReasonText.Numbers numbers(Job job, double deadPhi) {
    long silenceNanos = Math.max(0, clock.nowNanos() - job.lastNanos());
    return new ClientReasonText.Numbers(
        silenceNanos,
        0,
        job.intervalNanos(),
        ClientReasonText.Origin.AGREED,
        job.intervalNanos() == 0 ? 0 : silenceNanos / job.intervalNanos(),
        0,
        job.phi(deadPhi, clock.nowNanos(), clock),
        job.graceNanos());
  }

  ClientReasonText.Numbers numbers(int row) {
    Job job = clients.jobs().of(row);
    if (job != null) {
      return numbers(job, clients.profile(row).deadPhi());
    }
    long[] page = storage.page(row);
    int at = storage.at(row);
    long nowNanos = clock.nowNanos();
    long silence = nowNanos - clients.lastArrivalNanos(row);
    return new ClientReasonText.Numbers(
        Math.max(0, silence),
        Math.max(0, -silence),
        clients.intervalNanos(row),
        RowFlags.origin(storage.flags(row)),
        (long) PhiModel.beatsMissed(page, at, nowNanos),
        PhiModel.lossRate(page, at),
        deadlines.phi(row, nowNanos),
        clients.timeoutGraceNanos(row));
  }

  /** Returns the reason for the current verdict. */
  String explain(int row, ClientReasonText.Numbers numbers) {
    ProbeState probe = clients.probe(row);
    if (probe != null && verdict(row) != Verdict.LEFT) {
      return explainProbed(row, probe);
    }
    CheckWindow window = verdict(row).isOver() ? null : checks.of(row);
    boolean isNews = window != null && (window.isUnsteady() || window.keepsFailing());
    return (window != null && isNews ? window.describe() + "; " : "") + explainBeats(row, numbers);
  }

  private String explainProbed(int row, ProbeState probe) {
    CheckWindow window = checks.of(row);
    if (probe.isBlind()) {
      return "Phial cannot call it: " + probe.trouble;
    } else if (window != null && (window.isUnsteady() || window.keepsFailing())) {
      return window.describe();
    } else if (verdict(row) != Verdict.ALIVE) {
      return "waits for its next check";
    }
    long agoNanos = Math.max(0, clock.nowNanos() - clients.lastArrivalNanos(row));
    return "passed its last check " + DurationText.rounded(agoNanos) + " ago";
  }

  private String explainBeats(int row, ClientReasonText.Numbers numbers) {
    if (hasNeverCome(row)) {
      return agentChecks.explain(row, ClientReasonText.neverCame());
    }
    int flags = storage.flags(row);
    String ofJob = jobReason(row, false);
    if (isJob(row) && verdict(row) == Verdict.UNKNOWN) {
      return "has not run yet" + (ofJob == null ? "" : "; " + ofJob) + blindReason(row);
    } else if (ofJob != null && verdict(row) == Verdict.ALIVE) {
      return ofJob + blindReason(row);
    }
    return switch (RowFlags.verdict(flags)) {
      case UNKNOWN ->
          RowFlags.evidence(flags) == Evidence.BROKER_AWAY && blind.isBrokerAway()
              ? ClientReasonText.brokerAway()
              : agentChecks.explain(row, ClientReasonText.unheard(numbers)) + blindReason(row);
      case ALIVE ->
          numbers.quietNanos() > 0
              ? ClientReasonText.quiet(numbers)
              : agentChecks.explain(row, ClientReasonText.alive(numbers)) + blindReason(row);
      case LEFT -> ClientReasonText.goodbye();
      case SUSPECT ->
          agentChecks.explain(row, sinceSuspected(row, numbers))
              + ceilingReason(row, Verdict.SUSPECT)
              + blindReason(row)
              + partitionReason(row);
      case DEAD ->
          isReported(row)
              ? agentChecks.explain(row, ClientReasonText.gone(""))
              : agentChecks.explain(row, sinceSuspected(row, numbers))
                  + ceilingReason(row, Verdict.DEAD)
                  + partitionReason(row);
    };
  }

  /** Counts the runs that a DEAD job has missed, apart from the one that made it DEAD. */
  long runsMissedWhileDead(int row) {
    Job job = clients.jobs().of(row);
    if (job == null || verdict(row) != Verdict.DEAD) {
      return 0;
    }
    long missed = job.missedRuns(clock) - (isReported(row) || job.isRunning() ? 0 : 1);
    return Math.max(0, job.missedBeforeRun()) + Math.max(0, missed);
  }

  private @Nullable String jobReason(int row, boolean isLate) {
    Job job = clients.jobs().of(row);
    return job == null ? null : job.reason(isLate, clock);
  }

  private String silence(int row, ClientReasonText.Numbers numbers) {
    String ofJob = jobReason(row, true);
    return ofJob != null ? ofJob : ClientReasonText.silence(numbers);
  }

  private String sinceSuspected(int row, ClientReasonText.Numbers numbers) {
    return RowFlags.evidence(storage.flags(row)) == Evidence.CONNECTION_CLOSED
        ? ClientReasonText.closedSince(numbers)
        : silence(row, numbers);
  }
}
