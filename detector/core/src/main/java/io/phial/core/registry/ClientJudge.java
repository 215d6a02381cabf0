package io.phial.core.registry;

import io.phial.Verdict;
import io.phial.core.phi.ArrivalModel;
import io.phial.core.wire.FailedCheck;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides a shard's verdicts: their deadlines, allowed transitions and reasons. All times use the
 * shard's {@link PauseAwareClock}, except the timestamp of a published change.
 */
final class ClientJudge {
  /** Ticks between rechecks of a due row while verdicts are suspended. */
  private static final int HELD_TICKS = 16;

  /** Time between checks whether a DEAD or LEFT client is still expected. */
  private static final long EXPECTED_NANOS = 60_000_000_000L;

  /** A full shard looks at this many DEAD and LEFT rows before it drops a job. */
  private static final int EVICTION_LOOKS = 64;

  /** Multiplies the reconnect grace period when many clients disconnect together. */
  private static final int CROWD_GRACES = 4;

  private final ShardOptions options;
  private final VerdictSink sink;
  private final ClientTable clients;
  private final RowStorage records;
  private final TimingWheel wheel;
  private final DeadRowQueue retired = new DeadRowQueue();
  private final PauseAwareClock clock;
  private final Profiles profiles;
  private final TenantTable tenants;
  private final ProbeFailures probes;
  private final CommonCauseDelays commonCause;
  private final PartitionVisibility sight = new PartitionVisibility();
  private final BrokerVisibility broker;
  private final ClientTraces traces;
  private final RowMarks marks = new RowMarks();
  private final int[] counts = new int[EnumCodes.VERDICT_COUNT];
  private Set<String> expected = Set.of();
  private Map<String, Schedule> schedules = Map.of();
  private boolean impaired;
  private long holdNanos;

  /** When verdicts were last held back. */
  private long heldNanos;

  /** Until this instant of the real clock, clients may be looking for a restarted cluster. */
  private long returnDueNanos;

  ClientJudge(
      ShardOptions options,
      VerdictSink sink,
      ClientTable clients,
      TimingWheel wheel,
      PauseAwareClock clock) {
    this.options = options;
    this.sink = sink;
    this.clients = clients;
    this.records = clients.records();
    this.wheel = wheel;
    this.clock = clock;
    this.heldNanos = clock.localNanos() - Long.MAX_VALUE / 4;
    this.returnDueNanos = heldNanos;
    this.profiles = options.allProfiles();
    this.tenants = clients.tenants();
    this.probes = new ProbeFailures(clients, this::lastArrivalNanos);
    this.commonCause =
        new CommonCauseDelays(
            profiles, clients, marks, CROWD_GRACES * options.reconnectGraceNanos(), heldNanos);
    this.broker = new BrokerVisibility(CROWD_GRACES * options.reconnectGraceNanos());
    this.traces = new ClientTraces(clock, clients, this);
  }

  ClientTraces traces() {
    return traces;
  }

  Profiles profiles() {
    return profiles;
  }

  Profile profile(int row) {
    return profiles.of(RowFlags.profile(records.flags(row)));
  }

  ProbeFailures probes() {
    return probes;
  }

  RowMarks marks() {
    return marks;
  }

  CommonCauseDelays commonCause() {
    return commonCause;
  }

  PartitionVisibility sight() {
    return sight;
  }

  BrokerVisibility broker() {
    return broker;
  }

  boolean isBehindBroker(int row) {
    return broker.isEnabled() && clients.isViaBroker(row);
  }

  void recheck(int row, long inNanos) {
    records.deadline(row, clock.localNanos() + inNanos);
    wheel.schedule(row);
  }

  ArrivalModel model(int row) {
    return tenants.model(row, records.flags(row));
  }

  long lastArrivalNanos(int row) {
    return model(row).lastArrivalNanos(records.page(row), records.at(row));
  }

  long intervalNanos(int row) {
    long ofJob = clients.jobs().intervalNanos(row);
    return ofJob > 0 ? ofJob : model(row).intervalNanos(records.page(row), records.at(row));
  }

  /** Expects beats at this interval from now on, and moves the deadline of an ALIVE client. */
  void expect(int row, long intervalNanos) {
    model(row)
        .changeInterval(records.page(row), records.at(row), intervalNanos, clock.localNanos());
    if (verdict(row) == Verdict.ALIVE) {
      arm(row);
    }
  }

  boolean isJob(int row) {
    return clients.jobs().contains(row);
  }

  Verdict verdict(int row) {
    return RowFlags.verdict(records.flags(row));
  }

  int count(Verdict verdict) {
    return counts[EnumCodes.of(verdict)];
  }

  void impaired(boolean value) {
    impaired = value;
  }

  void hold(long nanos) {
    holdNanos = nanos;
    heldNanos = nanos > 0 ? clock.localNanos() : heldNanos;
  }

  /** Whether reports were missing after this time. Clients that await a reply then pause too. */
  boolean wasHeldSince(long localNanos) {
    return heldNanos - localNanos > 0;
  }

  /** Returns the time up to which all beats have arrived. Later deadlines must wait. */
  long horizonNanos() {
    return clock.localNanos() - holdNanos;
  }

  void awaitReturn(long untilNanos) {
    returnDueNanos = later(returnDueNanos, untilNanos);
  }

  boolean awaitsReturn() {
    return returnDueNanos - clock.nowNanos() > 0;
  }

  /** Whether neither the client nor its agent has reached this owner. A job has its own grace. */
  private boolean mayBeSearching(int row) {
    return clients.is(row, RowFlags.UNHEARD) && !isJob(row) && !probes.isReported(row);
  }

  /** Records a failed check. It ends the wait after a restart, and the usual grace starts. */
  void onFailedCheck(int row, FailedCheck check, boolean isNew) {
    boolean neverAnswered = isNew || probes.neverAnswered(row);
    boolean endsWait = awaitsReturn() && verdict(row) == Verdict.UNKNOWN && mayBeSearching(row);
    if (endsWait) {
      long silenceNanos = Math.max(0, clock.localNanos() - lastArrivalNanos(row));
      model(row).shift(records.page(row), records.at(row), silenceNanos);
    }
    probes.put(row, check, neverAnswered);
    if (endsWait) {
      arm(row);
    }
  }

  /** Implements {@link Shard#onAccessNodeLost}. */
  void accessNodeLost(int row, String node) {
    long silenceNanos = clock.localNanos() - lastArrivalNanos(row);
    if (verdict(row) == Verdict.ALIVE && !isJob(row) && silenceNanos >= 0) {
      // A client that has missed beats has been looking for another node since then.
      long usedNanos =
          Math.max(0, Math.min(silenceNanos - intervalNanos(row), Shard.FAILOVER_USED_NANOS_MAX));
      model(row).shift(records.page(row), records.at(row), silenceNanos - usedNanos);
      clients.set(row, RowFlags.UNHEARD, true);
      String reason = ClientReasonText.accessNodeLost(node);
      change(row, Verdict.UNKNOWN, Evidence.TAKEOVER, reason, clock.localNanos(), clock.nowNanos());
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
    counts[EnumCodes.of(verdict(row))] += change;
    commonCause.count(row, change);
  }

  private void become(int row, Verdict verdict, Evidence evidence) {
    boolean before = verdict(row).isOver();

    count(row, -1);
    records.flags(row, RowFlags.with(records.flags(row), verdict, evidence));
    count(row, 1);
    if (verdict != Verdict.SUSPECT && verdict != Verdict.DEAD) {
      marks.suspectAtCeiling.clear(row);
      marks.deadAtCeiling.clear(row);
    }
    if (before) {
      retired.remove(row);
    }
    if (verdict.isOver()) {
      retired.add(row);
    }
  }

  /** A row is about to be freed. */
  void freed(int row) {
    probes.remove(row);
    count(row, -1);
    marks.freed(row);
    wheel.remove(row);
    if (verdict(row).isOver()) {
      retired.remove(row);
    }
  }

  /** A client moved to another row; its old one is about to be freed. */
  void moved(int from, int to) {
    marks.moved(from, to);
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

  void keepListed(Set<String> ids) {
    expected = ids;
  }

  void schedules(Map<String, Schedule> value) {
    schedules = value;
  }

  boolean hasExpectedSchedule(int row) {
    return !schedules.isEmpty() && isJob(row) && hasExpectedSchedule(clients.id(row));
  }

  boolean hasExpectedSchedule(String id) {
    return schedules.containsKey(id);
  }

  /** An operator's schedule replaces the one that a client declares. */
  ClientSpec scheduled(ClientSpec spec) {
    Schedule schedule = schedules.get(spec.id());
    return schedule == null || schedule.isOf(spec) ? spec : spec.withSchedule(schedule);
  }

  private boolean isExpected(int row) {
    return !expected.isEmpty() && expected.contains(clients.id(row));
  }

  /** Whether the row only stands for an expected client. */
  boolean hasNeverCome(int row) {
    return verdict(row) == Verdict.DEAD && isUnproven(row);
  }

  /** Whether the client is listed, but has given no sign of life yet. */
  boolean isUnproven(int row) {
    return verdict(row) != Verdict.ALIVE
        && RowFlags.evidence(records.flags(row)) == Evidence.REGISTERED;
  }

  /** Gives a row its previous verdict after a takeover. */
  void restored(int row, Verdict verdict, Evidence evidence, long localNanos) {
    become(row, verdict, evidence);
    clients.set(row, RowFlags.UNHEARD, true);
    if (verdict.isOver()) {
      retire(row, localNanos);
    } else {
      arm(row);
    }
  }

  /** Whether a DEAD job has started a run that may yet take too long. */
  boolean awaitsEndOfRun(int row) {
    Job job = clients.jobs().of(row);
    return job != null && job.missedBeforeRun >= 0 && verdict(row) == Verdict.DEAD;
  }

  /** Keeps a DEAD or LEFT row for the retention time, counted from the given time. */
  void retire(int row, long localNanos) {
    if (awaitsEndOfRun(row)) {
      schedule(row, Verdict.DEAD, dueNanos(row, Verdict.SUSPECT));
      return;
    }
    long nanos = options.deadRetentionNanos();
    if (isJob(row)) {
      nanos = clients.spec(row, intervalNanos(row)).retentionNanos(verdict(row), nanos);
    }
    records.deadline(row, localNanos + nanos);
    wheel.schedule(row);
  }

  /** Handles an expired deadline. Returns true if the caller should free the row. */
  boolean onDue(int row, long localNanos, long nowNanos) {
    Verdict verdict = verdict(row);
    if (awaitsEndOfRun(row)) {
      onRunDue(row, localNanos, nowNanos);
      return false;
    } else if (verdict.isOver() && isExpected(row)) {
      recheck(row, EXPECTED_NANOS);
      return false;
    } else if (verdict.isOver()) {
      return true;
    }
    boolean closed = clients.is(row, RowFlags.CLOSED);
    if (!(closed && verdict == Verdict.SUSPECT)) {
      long due = closed ? horizonNanos() : dueNanos(row, verdict);
      if (due - horizonNanos() > 0) {
        schedule(row, verdict, due);
        return false;
      }
    }
    long held = impaired || awaitsRejoin(row, localNanos) ? HELD_TICKS * options.tickNanos() : 0;
    if (held <= 0 && verdict == Verdict.SUSPECT) {
      held =
          commonCause.delayNanos(
              row, intervalNanos(row), lastArrivalNanos(row), heldNanos, localNanos);
    }
    if (held > 0) {
      records.deadline(row, localNanos + held);
      wheel.schedule(row);
    } else if (closed && verdict != Verdict.SUSPECT) {
      closed(row, localNanos, nowNanos);
    } else {
      worsen(row, verdict, closed, localNanos, nowNanos);
    }
    return false;
  }

  /** Whether a DEAD verdict was delayed until a partition healed, so that a beat may be near. */
  private boolean awaitsRejoin(int row, long localNanos) {
    return sight.isSettling(localNanos)
        && verdict(row) == Verdict.SUSPECT
        && !isJob(row)
        && isOutOfSight(row)
        && (commonCause.isDelaying(row) || dueNanos(row, Verdict.SUSPECT) - sight.mendedNanos() < 0)
        && localNanos - lastArrivalNanos(row) < silenceNanosMax(row);
  }

  /** Reports the run of a DEAD job that has taken too long. */
  private void onRunDue(int row, long localNanos, long nowNanos) {
    if (impaired) {
      recheck(row, HELD_TICKS * options.tickNanos());
    } else if (dueNanos(row, Verdict.SUSPECT) - horizonNanos() > 0) {
      retire(row, localNanos);
    } else {
      Job job = Objects.requireNonNull(clients.jobs().of(row));
      String missed =
          job.missedBeforeRun == 0 ? "" : "; runs missed before it: " + job.missedBeforeRun;
      job.missedBeforeRun = -1;
      String reason = "still failing: " + jobReason(row, true) + missed + sightReason(row);
      change(row, Verdict.DEAD, Evidence.SILENCE, reason, localNanos, nowNanos);
    }
  }

  /** True if a partition or takeover could explain the client's silence. */
  boolean isOutOfSight(int row) {
    if (isReported(row)) {
      return false;
    }
    Job job = clients.jobs().of(row);
    if (job != null) {
      return sight.isOutOfSight(job.lastNanos - clock.stalledNanos(), clock.localNanos());
    }
    return clients.is(row, RowFlags.UNHEARD)
        || sight.isOutOfSight(lastArrivalNanos(row), clock.localNanos());
  }

  private boolean isReported(int row) {
    return RowFlags.evidence(records.flags(row)) == Evidence.REPORTED;
  }

  private String sightReason(int row) {
    return isOutOfSight(row) ? ClientReasonText.outOfSight(clients.is(row, RowFlags.UNHEARD)) : "";
  }

  private static boolean mayChange(Verdict from, Verdict to) {
    return switch (from) {
      case UNKNOWN, ALIVE, SUSPECT -> to != from;
      case DEAD -> to == Verdict.ALIVE || to == Verdict.LEFT;
      case LEFT -> to == Verdict.ALIVE || to == Verdict.UNKNOWN;
    };
  }

  private boolean isAtCeiling(int row, Verdict verdict) {
    return (verdict == Verdict.DEAD ? marks.deadAtCeiling : marks.suspectAtCeiling).get(row);
  }

  private String ceilingReason(int row, Verdict verdict) {
    long nanos = Math.min(ceilingNanos(row), silenceNanosMax(row));
    return isAtCeiling(row, verdict) ? ClientReasonText.ceiling(nanos) : "";
  }

  private void worsen(int row, Verdict verdict, boolean closed, long localNanos, long nowNanos) {
    ClientReasonText.Numbers numbers = numbers(row, localNanos);
    Evidence evidence = closed ? Evidence.CONNECTION_CLOSED : Evidence.SILENCE;
    String reason = closed ? ClientReasonText.notBack(numbers) : silence(row, numbers);
    if (!closed && !isJob(row)) {
      double threshold =
          verdict == Verdict.SUSPECT ? profile(row).deadPhi() : profile(row).suspectPhi();
      long phiNanos = model(row).deadlineNanos(records.page(row), records.at(row), threshold);
      (verdict == Verdict.SUSPECT ? marks.deadAtCeiling : marks.suspectAtCeiling)
          .set(row, phiNanos - localNanos > 0);
    }
    Verdict to = verdict == Verdict.SUSPECT ? Verdict.DEAD : Verdict.SUSPECT;
    reason = probes.explain(row, reason) + ceilingReason(row, to) + sightReason(row);
    if (verdict == Verdict.SUSPECT) {
      reason += commonCause.reason(row);
    }
    traces.onWorseVerdict(row);
    change(row, to, evidence, reason, localNanos, nowNanos);
  }

  /** The connection ended without a goodbye. */
  void closed(int row, long localNanos, long nowNanos) {
    Verdict verdict = verdict(row);
    if (verdict.isOver()) {
      return;
    }
    boolean anonymous = clients.is(row, RowFlags.ANONYMOUS);
    long last = lastArrivalNanos(row);
    if (!anonymous && (isJob(row) || (verdict == Verdict.ALIVE && last - localNanos > 0))) {
      // A client may disconnect during a silence that it announced, and a job at any time.
      return;
    }
    clients.set(row, RowFlags.CLOSED, true);
    boolean waits = verdict == Verdict.SUSPECT && !anonymous;
    if (impaired && !waits) {
      records.deadline(row, localNanos);
      wheel.schedule(row);
      return;
    }
    String reason = ClientReasonText.closed(numbers(row, localNanos));
    if (!waits) {
      Verdict to = anonymous ? Verdict.DEAD : Verdict.SUSPECT;
      change(row, to, Evidence.CONNECTION_CLOSED, reason, localNanos, nowNanos);

    } else {
      // The client is already SUSPECT, so use the earlier of the two deadlines.
      long grace = localNanos + options.reconnectGraceNanos();
      long silence = dueNanos(row, Verdict.SUSPECT);
      records.deadline(row, grace - silence < 0 ? grace : silence);
      wheel.schedule(row);
    }
  }

  /** When the next verdict of a silent client is due. */
  long dueNanos(int row, Verdict verdict) {
    long usual = usualDueNanos(row, verdict);
    if (!isBehindBroker(row)) {
      return awaitsReturn() && mayBeSearching(row)
          ? later(usual, returnDueNanos - clock.stalledNanos())
          : usual;
    }
    Job job = clients.jobs().of(row);
    long last = job == null ? lastArrivalNanos(row) : job.lastNanos - clock.stalledNanos();
    boolean learning = job == null && origin(row) == ClientReasonText.Origin.ASSUMED;
    boolean daily = learning && verdict == Verdict.SUSPECT;
    return broker.dueNanos(usual, last, intervalNanos(row), clients.jobs().graceNanos(row), daily);
  }

  private long usualDueNanos(int row, Verdict verdict) {
    Job job = clients.jobs().of(row);
    if (job != null) {
      return job.dueNanos(verdict, job.waitNanos(intervalNanos(row), clock), silenceNanosMax(row))
          - clock.stalledNanos();
    }
    long[] page = records.page(row);
    int at = records.at(row);
    ArrivalModel model = model(row);
    long interval = model.intervalNanos(page, at);
    long lost = lostNanos(model.lastArrivalNanos(page, at), interval);
    long last = model.lastArrivalNanos(page, at) + lost;
    Profile profile = profile(row);
    long grace = profile.floorNanos(interval);
    long ceiling = ceilingNanos(row);
    boolean unheard = clients.is(row, RowFlags.UNHEARD);
    boolean unseen = unheard || sight.isUnseen(model.lastArrivalNanos(page, at));
    if (unseen) {
      // The node that judged the client or forwarded its beats is gone. Allow time to notice the
      // failure and to reconnect.
      grace += options.reconnectGraceNanos();
      ceiling += 2 * options.reconnectGraceNanos();
      last = unheard ? last : sight.countsFrom(last, interval);
    }
    long due;
    if (verdict == Verdict.SUSPECT) {
      long extra = unseen ? options.reconnectGraceNanos() : 0;
      due = later(model.deadlineNanos(page, at, profile.deadPhi()) + lost, last + grace + extra);
    } else {
      long suspect = model.deadlineNanos(page, at, profile.suspectPhi()) + lost;
      due = unheard ? later(suspect, last + grace) : suspect;
    }
    return last + Math.min(due - last, Math.min(ceiling, silenceNanosMax(row)));
  }

  private long ceilingNanos(int row) {
    long interval = intervalNanos(row);
    long ceiling = profile(row).ceilingNanos(interval);
    return silenceNanosMax(row) == Long.MAX_VALUE
        ? Math.max(ceiling, profile(row).derivedCeilingNanos(interval))
        : ceiling;
  }

  /** The operator's schedules, such as those of the broker's topics, may exceed silence-max. */
  private long silenceNanosMax(int row) {
    if (isJob(row)) {
      boolean exempt = isBehindBroker(row) || hasExpectedSchedule(row);
      return exempt ? Long.MAX_VALUE : profile(row).jobSilenceNanosMax();
    }
    boolean exempt = isBehindBroker(row) && clients.is(row, RowFlags.DECLARED);
    return exempt ? Long.MAX_VALUE : profile(row).silenceNanosMax();
  }

  /**
   * Allows for a beat dropped by a full socket buffer while this shard stalled. The next beat then
   * arrives up to one interval later than the shard's clock expects.
   */
  private long lostNanos(long lastNanos, long intervalNanos) {
    return Math.max(0, Math.min(clock.resumedNanos() - lastNanos, intervalNanos));
  }

  private static long later(long a, long b) {
    return a - b > 0 ? a : b;
  }

  /** Arms a row for the next verdict. */
  void arm(int row) {
    Verdict verdict = verdict(row);
    schedule(row, verdict, dueNanos(row, verdict));
  }

  /**
   * Schedules a row in the timing wheel. An ALIVE client is checked at least once per interval,
   * because later beats can move its deadline earlier. No deadline comes sooner than one interval
   * after a beat.
   */
  private void schedule(int row, Verdict verdict, long dueNanos) {
    long deadline = dueNanos;
    if (verdict == Verdict.ALIVE) {
      long look = later(lastArrivalNanos(row), clock.localNanos()) + intervalNanos(row);
      deadline = look - dueNanos < 0 ? look : dueNanos;
    }
    records.deadline(row, deadline);
    wheel.schedule(row);
  }

  /**
   * Changes a verdict and publishes the change.
   *
   * @throws IllegalStateException if the transition is not allowed; the verdict is unchanged
   */
  void change(
      int row, Verdict to, Evidence evidence, String reason, long localNanos, long nowNanos) {
    Verdict from = verdict(row);
    Evidence before = RowFlags.evidence(records.flags(row));
    boolean isNextRun =
        from == to && (evidence == Evidence.REPORTED || to == Verdict.DEAD) && isJob(row);
    if (!mayChange(from, to) && !isNextRun) {
      throw new IllegalStateException("id=" + clients.id(row) + " from=" + from + " to=" + to);
    }
    ArrivalModel model = model(row);
    double phi =
        isJob(row)
            ? numbers(row, localNanos).phi()
            : model.phi(records.page(row), records.at(row), localNanos);
    commonCause.onChange(row, from, to, localNanos);
    become(row, to, evidence);
    if (to == Verdict.SUSPECT) {
      commonCause.onSuspected(row, intervalNanos(row), localNanos);
    }
    if (to.isOver()) {
      retire(row, localNanos);
    } else if (to == Verdict.SUSPECT && evidence == Evidence.CONNECTION_CLOSED) {
      records.deadline(row, localNanos + options.reconnectGraceNanos());
      wheel.schedule(row);
    } else {
      arm(row);
    }
    sink.onVerdict(
        row, new VerdictChange(clients.id(row), from, to, evidence, before, phi, reason, nowNanos));
  }

  ClientReasonText.Numbers numbers(int row, long localNanos) {
    Job job = clients.jobs().of(row);
    if (job != null) {
      return job.numbers(intervalNanos(row), origin(row), profile(row).deadPhi(), clock);
    }
    long[] page = records.page(row);
    int at = records.at(row);
    ArrivalModel model = model(row);
    long silence = localNanos - model.lastArrivalNanos(page, at);
    double crossed =
        isAtCeiling(row, verdict(row)) ? 0 : RowFlags.crossedPhi(records.flags(row), profile(row));
    return new ClientReasonText.Numbers(
        Math.max(0, silence),
        Math.max(0, -silence),
        model.intervalNanos(page, at),
        origin(row),
        (long) model.beatsMissed(page, at, localNanos),
        model.lossRate(page, at),
        Math.max(model.phi(page, at, localNanos), crossed),
        0);
  }

  private ClientReasonText.Origin origin(int row) {
    return RowFlags.origin(records.flags(row));
  }

  /** Returns the reason for the current verdict. */
  String explain(int row, ClientReasonText.Numbers numbers) {
    if (hasNeverCome(row)) {
      return probes.explain(row, ClientReasonText.neverCame());
    }
    int flags = records.flags(row);
    String ofJob = jobReason(row, false);
    if (isJob(row) && verdict(row) == Verdict.UNKNOWN && !isBehindBroker(row)) {
      return "has not run yet" + (ofJob == null ? "" : "; " + ofJob);
    } else if (ofJob != null && verdict(row) == Verdict.ALIVE) {
      return ofJob;
    }
    return switch (RowFlags.verdict(flags)) {
      case UNKNOWN ->
          RowFlags.evidence(flags) == Evidence.BROKER_AWAY
                  || (broker.isAway() && isBehindBroker(row))
              ? ClientReasonText.brokerAway(broker.isAway())
              : probes.explain(row, ClientReasonText.unheard(numbers));
      case ALIVE ->
          numbers.quietNanos() > 0
              ? ClientReasonText.quiet(numbers)
              : ClientReasonText.alive(numbers);
      case LEFT -> ClientReasonText.goodbye();
      case SUSPECT ->
          probes.explain(row, sinceSuspected(row, numbers))
              + ceilingReason(row, Verdict.SUSPECT)
              + sightReason(row)
              + commonCause.reason(row);
      case DEAD ->
          isReported(row)
              ? probes.explain(row, ClientReasonText.gone(""))
              : probes.explain(row, sinceSuspected(row, numbers))
                  + ceilingReason(row, Verdict.DEAD)
                  + sightReason(row);
    };
  }

  /** Counts the runs that a DEAD job has missed, apart from the one that made it DEAD. */
  long runsMissedWhileDead(int row) {
    Job job = clients.jobs().of(row);
    if (job == null || verdict(row) != Verdict.DEAD) {
      return 0;
    }
    long missed = job.missedRuns(clock) - (isReported(row) || job.isRunning ? 0 : 1);
    return Math.max(0, job.missedBeforeRun) + Math.max(0, missed);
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
    return RowFlags.evidence(records.flags(row)) == Evidence.CONNECTION_CLOSED
        ? ClientReasonText.closedSince(numbers)
        : silence(row, numbers);
  }
}
