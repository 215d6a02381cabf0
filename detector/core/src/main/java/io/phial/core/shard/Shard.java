package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriod;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.blind.ProlongedBlindness.Overdue;
import io.phial.core.check.CheckTable;
import io.phial.core.check.CheckWindow;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.job.JobTable;
import io.phial.core.overload.NodeClientLimit;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.core.spec.SpecValidator;
import io.phial.core.table.RowStorage;
import io.phial.core.table.TimingWheel;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.CheckResults;
import io.phial.protocol.FailedCheck;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the clients of one event loop and is the only writer of their rows. Not thread-safe. A beat
 * allocates nothing and takes constant time. The same holds for each due row in a tick.
 *
 * <p>Pass the same monotonic clock to every method. If a tick is overdue by more than {@link
 * ShardOptions#stallNanos}, the shard has stalled, and that time is blind. It then suspends
 * learning and deadline checks for two ticks, so that beats queued in the sockets are read first.
 *
 * <p>{@link ShardOptions#clientsMax} and the {@link NodeClientLimit} limit the number of clients. A
 * full shard silently evicts the client that has been DEAD or LEFT the longest. If there is none,
 * it rejects and counts the new client. A tick handles at most {@value #DUE_PER_TICK} due rows and
 * defers the rest. Ticks also free unused memory gradually.
 *
 * <p>A row identifies a client until the client is dropped or {@link #onTick} moves it. Rows only
 * move when thousands are allocated and fewer than half are in use. Do not keep a row across ticks;
 * call {@link #rowOf} or {@link #rowOfSession} again.
 */
public final class Shard {
  /** No such row. */
  public static final int NONE = -1;

  /** See {@link #silenceNanos}. */
  public static final long SILENCE_UNKNOWN = Job.SILENCE_UNKNOWN;

  private static final int DUE_PER_TICK = 20_000;
  private static final int DUE_PER_STEP = 50;

  /** So many postponed rows are searched for names that an alert can give. */
  private static final int OVERDUE_LOOKS = 500;

  private final BlindPeriods blind;
  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final TimingWheel wheel;
  private final ClientJudge judge;
  private final IntervalAdjuster pacing;
  private final BeatHandler beats;
  private final BrokerMessageHandler broker;
  private final RegistrationHandler registrations;
  private final ClientReader reader;
  private final JobRunHandler runs;
  private final ProbeResultHandler probed;
  private final TimingWheel.Due onDue = this::onDue;
  private final ClientTable.Moved onMoved;
  private boolean hasClockStepped;
  private final IntFunction<String> idOfRow = this::id;

  /** Creates an empty shard. */
  public Shard(ShardOptions options, VerdictSink sink, long nowNanos) {
    this(options, NodeClientLimit.OWN, sink, nowNanos);
  }

  /** Creates an empty shard that shares its capacity with other shards. */
  public Shard(ShardOptions options, NodeClientLimit capacity, VerdictSink sink, long nowNanos) {
    this.blind = new BlindPeriods(options.reconnectGraceNanos(), nowNanos);
    this.clock = new ShardClock(options.tickNanos(), options.stallNanos(), blind, nowNanos);
    int seed = (int) (nowNanos ^ nowNanos >>> 32);
    this.clients = new ClientTable(options.clientsMax(), capacity, options.allProfiles(), seed);
    this.storage = clients.storage();
    this.wheel = new TimingWheel(storage, options.tickNanos(), nowNanos);
    this.judge = new ClientJudge(options, sink, clients, wheel, blind, clock);
    this.pacing = new IntervalAdjuster(clients, judge);
    this.beats = new BeatHandler(clock, clients, judge, pacing);
    this.registrations = new RegistrationHandler(options, clock, clients, judge, pacing, beats);
    this.broker = new BrokerMessageHandler(clock, clients, judge, beats);
    this.reader = new ClientReader(clock, clients, judge, pacing);
    this.probed = new ProbeResultHandler(clock, clients, judge, beats, registrations);
    this.onMoved = judge::moved;
    this.runs = new JobRunHandler(clock, clients, judge, beats);
  }

  /**
   * Registers or re-registers a service, which counts as a beat. Returns its row, or {@link #NONE}
   * if the shard is full. A new session resets the sequence number, and any other client with that
   * session loses it. Another incarnation resets the estimate. A lower one in the current datagram
   * session is a delayed copy and is ignored.
   *
   * <p>A LEFT client that registers with its old session stays LEFT, unless its incarnation is
   * higher or 0. The registration could be a delayed copy from before the goodbye. The client
   * becomes ALIVE when it beats in its next session.
   *
   * @throws IllegalArgumentException when id or interval are out of bounds, or the spec is a job's;
   *     nothing changed
   */
  public int register(ClientSpec spec, long nowNanos) {
    SpecValidator.check(spec);
    if (spec.isJob()) {
      throw new IllegalArgumentException("a job has runs, not beats: id=" + spec.id());
    }
    clock.input(nowNanos);
    return registrations.register(spec);
  }

  /**
   * Takes over a client from its record. An ALIVE service is UNKNOWN until it beats, and all others
   * keep their verdict. A client already in this shard is unchanged.
   *
   * @param returnNanos the time that the client needs from now to reach this node, which is blind
   * @param nowEpochMillis wall-clock time, to compute the age of the record's times
   * @return the row, or {@link #NONE} when the shard is full or the client is anonymous
   * @throws IllegalArgumentException when id or interval are out of bounds; nothing changed
   */
  public int restore(ClientRecord record, long returnNanos, long nowNanos, long nowEpochMillis) {
    SpecValidator.check(record.spec());
    clock.input(nowNanos);
    int row = registrations.restore(record, returnNanos, nowEpochMillis);
    if (probed.isExpected(record.spec().id())) {
      // Its record does not say so, and phi may be due before the next call of expect.
      probed.mark(row, true);
    }
    return row;
  }

  /**
   * Records why a check failed. A new client starts as UNKNOWN, and so does a new incarnation of a
   * LEFT one. A DEAD client stays DEAD and registered. Only the first report sets the time for a
   * start, so an agent that dies or restarts cannot put off the verdict.
   */
  public void onProbeFailed(ClientSpec spec, FailedCheck check, long nowNanos) {
    SpecValidator.check(spec);
    clock.input(nowNanos);
    registrations.probeFailed(spec, check);
  }

  /**
   * Records the results of a service's own checks, which were read at an instant.
   *
   * @param waitedNanos how much earlier the service may have sent them
   */
  public void onChecks(
      int row, CheckResults results, long atNanos, long waitedNanos, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    long blindNanos = atNanos - judge.blind().startBefore(atNanos);
    judge.checks().put(row, results, atNanos, waitedNanos, blindNanos);
  }

  /** Sets the incarnations of nodes that do not answer, by any unique names. */
  public void nodesAway(Set<String> away) {
    if (!away.containsAll(blind().nodesAway())) {
      // Both sides of a partition have called the same sites, and only one state of each will stay.
      checks().flush(id -> clients.isProbed(rowOf(id)));
    }
    blind().nodesAway(away);
  }

  /** Returns the failed checks of the services. */
  public CheckTable checks() {
    return judge.checks();
  }

  /** Returns the input for the services that Phial probes. */
  public ProbeResultHandler probed() {
    return probed;
  }

  /** Keeps these clients registered while they are DEAD or LEFT. Replaces the previous set. */
  public void keepRegistered(Set<String> ids) {
    judge.keepRegistered(ids);
  }

  /** Keeps DEAD clients registered while an alert stands for them, as far as there is room. */
  public void keepAlerted(AlertCover cover) {
    judge.keepAlerted(cover);
  }

  /** Returns whether a client is DEAD beyond its retention, and only listed because of an alert. */
  public boolean isExpired(int row) {
    return judge.rareFlags().expired.get(row);
  }

  /** Returns how many clients {@link #isExpired}. */
  public int countExpired() {
    return judge.rareFlags().expired.cardinality();
  }

  /** Forgets one client that {@link #isExpired}, to make room. Returns false if there is none. */
  public boolean dropExpired() {
    int row = judge.rareFlags().expired.length() - 1;
    if (row >= 0) {
      judge.forget(row);
    }
    return row >= 0;
  }

  /**
   * Sets the clock of cron expressions, which gives the Unix milliseconds of the present instant.
   */
  public void timeOfDay(LongUnaryOperator epochMillisAt) {
    clock.timeOfDay(epochMillisAt);
  }

  /** Sets the schedules that replace those which clients declare from now on. */
  public void schedules(Map<String, Schedule> byId) {
    clients.jobs().expect(byId);
  }

  /**
   * Gives a client this schedule. A job's wait goes on counting from its last run, unless only the
   * new schedule makes a run overdue.
   */
  public void reschedule(int row, Schedule schedule, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    registrations.reschedule(row, schedule);
  }

  /**
   * Registers a job or changes what it declares, without a beat. A new job is UNKNOWN, and its
   * schedule counts from now.
   *
   * @return the row, or {@link #NONE} if the shard is full
   */
  public int declareJob(ClientSpec spec, long nowNanos) {
    SpecValidator.check(spec);
    clock.input(nowNanos);
    return registrations.declareJob(clients.jobs().scheduled(spec));
  }

  /** Returns the input for the runs of jobs. */
  public JobRunHandler runs() {
    return runs;
  }

  /** Registers an expected client as DEAD, unless it is registered already or the shard is full. */
  public void onMissing(String id, long nowNanos) {
    ClientSpec spec = ClientSpec.of(id);
    SpecValidator.check(spec);
    clock.input(nowNanos);
    registrations.missing(spec);
  }

  /** Returns whether only {@link #onMissing} has registered this client. */
  public boolean hasNeverCome(int row) {
    return judge.hasNeverCome(row);
  }

  /** Returns whether all checks of a client have failed since it was registered or restarted. */
  public boolean hasNeverAnswered(int row) {
    return judge.agentChecks().neverAnswered(row);
  }

  /** The row of an id, or {@link #NONE}. */
  public int rowOf(String id) {
    return clients.rowOf(id);
  }

  /** The row of a datagram session, or {@link #NONE}. */
  public int rowOfSession(int session) {
    return clients.rowOfSession(session);
  }

  /**
   * Looks up a batch of sessions, much faster than calling {@link #rowOfSession} for each.
   *
   * @param rows receives each session's row, or {@link #NONE}
   */
  public void rowsOfSessions(int[] sessions, int[] rows, int count) {
    clients.rowsOfSessions(sessions, rows, count);
  }

  /** Returns whether the client has used its session, so its sequence numbers cannot restart. */
  public boolean isSessionUsed(int row) {
    storage.check(row);
    return clients.isSessionUsed(row);
  }

  /** Assigns a new session and resets the sequence number. Does not count as a beat. */
  public void session(int row, int session) {
    storage.check(row);
    clients.changeSession(row, session);
  }

  /**
   * Returns whether a client that is neither ALIVE nor LEFT sent a sequence number far behind its
   * last one. Either the beat is a replay or the number wrapped unnoticed. The client must register
   * again. So must a LEFT client that beats after a takeover.
   */
  public boolean isLost(int row, int sequence) {
    return beats.isLost(row, sequence);
  }

  /** Returns whether a client has sent a later sequence number than this one. False for -1. */
  public boolean isOvertaken(int row, int sequence) {
    return beats.isOvertaken(row, sequence);
  }

  /** Returns how many beats, goodbyes and announcements had a stale sequence number. */
  public long repeated() {
    return beats.repeated();
  }

  /**
   * Records a beat. A beat that was sent after a goodbye makes the client ALIVE again.
   *
   * @param sequence the low 16 bits of the sequence number, or -1 if the client sends none
   * @return false if the beat was ignored
   */
  public boolean onBeat(int row, int sequence, long nowNanos) {
    return beats.onBeat(row, sequence, nowNanos);
  }

  /**
   * As {@link #onBeat}, for a beat that was delayed between nodes or by a stall. It counts from the
   * time when it was read and does not train phi.
   *
   * @param ageNanos the time since then, 0 or more
   */
  public boolean onLateBeat(int row, int sequence, long ageNanos, long nowNanos) {
    return beats.onLateBeat(row, sequence, ageNanos, nowNanos);
  }

  /**
   * Records a packet from a client whose interval is a keep-alive, an upper bound on its silence. A
   * packet within the interval counts as a beat but does not affect the estimated interval.
   */
  public void onKeepAlive(int row, long nowNanos) {
    beats.onKeepAlive(row, nowNanos);
  }

  /**
   * Batch version of {@link #onBeat}. Prefetches all rows first, because cache misses are most of
   * the cost of a beat.
   *
   * @param sequences the sequence numbers, as for {@link #onBeat}
   * @param count number of beats; at most the length of either array
   * @return the number of accepted beats
   */
  public int onBeats(int[] rows, int[] sequences, int count, long nowNanos) {
    return beats.onBeats(rows, sequences, count, nowNanos);
  }

  /**
   * Applies an announced interval, which counts as a beat. Resets the schedule and keeps the loss
   * rate and relative jitter.
   *
   * @param sequence as for {@link #onBeat}; earlier messages become stale
   * @param intervalNanos above 0, at most {@link PhiModel#INTERVAL_NANOS_MAX}
   * @return false if the announcement was ignored
   * @throws IllegalArgumentException when the interval is out of bounds; nothing changed
   */
  public boolean onInterval(int row, int sequence, long intervalNanos, long nowNanos) {
    storage.check(row);
    if (intervalNanos == 0) {
      throw new IllegalArgumentException("intervalNanos must be above 0, was 0");
    }
    SpecValidator.checkInterval(intervalNanos);
    clock.input(nowNanos);
    return beats.onAnnounced(row, sequence, intervalNanos, 0);
  }

  /**
   * Applies an announced silence, which counts as a beat. The next beat is due one interval after
   * the silence ends. An earlier beat ends the silence.
   *
   * @param sequence as for {@link #onBeat}; earlier messages become stale
   * @param untilNanos end of the silence, capped at {@link PhiModel#INTERVAL_NANOS_MAX} from now
   * @return false if the announcement was ignored
   */
  public boolean onQuiet(int row, int sequence, long untilNanos, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    return beats.onAnnounced(row, sequence, 0, untilNanos - nowNanos);
  }

  /** Returns whether a client is UNKNOWN only because it has moved. Its next beat is no event. */
  public boolean isUnheardSinceMove(int row) {
    return verdict(row) == Verdict.UNKNOWN
        && RowFlags.evidence(storage.flags(row)) == Evidence.TAKEOVER;
  }

  /** Returns whether the last that was heard of a client is the announcement of a silence. */
  public boolean isQuiet(int row) {
    storage.check(row);
    SilenceState silenceState = clients.silenceStateIfAny(row);
    return silenceState != null && silenceState.isQuiet;
  }

  /**
   * Handles a connection that closed without a goodbye. An anonymous client becomes DEAD
   * immediately. A named client becomes SUSPECT, then DEAD unless it returns within {@link
   * ShardOptions#reconnectGraceNanos}.
   */
  public void onClosed(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    judge.closed(row);
  }

  /**
   * As {@link #onClosed}, for a close that may be as old as this instant, like the beats before it.
   */
  public void onLateClose(int row, long earliestNanos, long nowNanos) {
    onLastBeatWaited(row, earliestNanos, nowNanos);
    onClosed(row, nowNanos);
  }

  /** Notes that a service's last beat may be as old as this instant. That moves no deadline. */
  public void onLastBeatWaited(int row, long earliestNanos, long nowNanos) {
    storage.check(row);
    long waitedNanos = clients.lastArrivalNanos(row) - earliestNanos;
    if (!verdict(row).isOver()
        && waitedNanos > BlindPeriods.LATE_NANOS
        && clients.lastArrivalNanos(row) - nowNanos <= 0) {
      clients.silenceState(row).onWaited(clients.lastArrivalNanos(row), waitedNanos);
    }
  }

  /** Returns whether a client is DEAD only by a record that another node may yet replace. */
  public boolean isDeadByOldRecord(int row, long nowNanos) {
    boolean awaitsState =
        blind.awaitsLaterRecords(nowNanos)
            && clients.is(row, RowFlags.UNHEARD)
            && !judge.isJob(row);
    return judge.rareFlags().deadByRecord.get(row) && (awaitsState || blind.isRefilling(nowNanos));
  }

  /** Says that some node still has a connection of the client, so only its silence counts. */
  public void onStillConnected(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    if (clients.is(row, RowFlags.CLOSED) && !judge.verdict(row).isOver()) {
      clients.set(row, RowFlags.CLOSED, false);
      clients.silenceState(row).isStillConnected = true;
      judge.arm(row);
    }
  }

  /** Returns whether {@link #onStillConnected} has withdrawn a close since the last beat. */
  public boolean isStillConnected(int row) {
    storage.check(row);
    SilenceState silenceState = clients.silenceStateIfAny(row);
    return silenceState != null && silenceState.isStillConnected;
  }

  /**
   * Handles a goodbye with a sequence number.
   *
   * @param sequence as for {@link #onBeat}; a goodbye that is not newer than the last beat is
   *     ignored as a replay
   */
  public void onGoodbye(int row, int sequence, long nowNanos) {
    storage.check(row);
    if (beats.acceptGoodbye(row, sequence)) {
      onGoodbye(row, nowNanos);
    }
  }

  /** Handles a goodbye without a sequence number. Any later beat refutes it. */
  public void onGoodbye(int row, long nowNanos) {
    onGoodbye(row, "", nowNanos);
  }

  /** Handles a goodbye with the client's own reason, which may be empty. */
  public void onGoodbye(int row, String how, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    if (judge.verdict(row) != Verdict.LEFT) {
      judge.change(
          row, Verdict.LEFT, Evidence.GOODBYE, how.isEmpty() ? ClientReasonText.goodbye() : how);
    }
  }

  /** Handles a failure. A sequence number that is not newer than the last beat is a replay. */
  public void onGone(int row, int sequence, String how, long nowNanos) {
    storage.check(row);
    if (beats.acceptGoodbye(row, sequence)) {
      onGone(row, how, nowNanos);
    }
  }

  /**
   * Declares a client DEAD because it or its agent reported a failure. This applies even while the
   * shard is blind, because it is not inferred from silence.
   *
   * @param how human-readable detail; may be empty
   */
  public void onGone(int row, String how, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    Verdict verdict = judge.verdict(row);
    if (verdict == Verdict.DEAD) {
      // A forgotten client would register to repeat its failure, and be ALIVE for a moment.
      judge.restored(row, Verdict.DEAD, Evidence.REPORTED);
    } else if (verdict != Verdict.LEFT) {
      CheckWindow window = judge.checks().of(row);
      String checks = window != null && window.isFailing() ? window.results().describe() : "";
      // A failure that only repeats the results needs no introduction.
      String reason =
          !how.isEmpty() && checks.startsWith(how) ? checks : ClientReasonText.gone(how);
      judge.change(row, Verdict.DEAD, Evidence.REPORTED, reason);
    }
  }

  /** Removes a client without a verdict, for example because it or its slot moved. */
  public void drop(int row) {
    storage.check(row);
    judge.freed(row);
    clients.remove(row);
  }

  /** Returns the object that the caller attached to a client, or null. */
  public @Nullable Object attachment(int row) {
    return clients.attachment(row);
  }

  /** Attaches an object to a client until it is dropped, or removes it. */
  public void attach(int row, @Nullable Object value) {
    storage.check(row);
    clients.attach(row, value);
  }

  /**
   * Gives a client time to reconnect because the node that held its connection is gone. As after a
   * takeover, an ALIVE client is UNKNOWN until it beats.
   */
  public void onAccessNodeLost(int row, String node, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    judge.accessNodeLost(row, node);
  }

  /** Notes that a service needs a new connection, for whatever reason. */
  public void onDisconnected(int row) {
    if (!verdict(row).isOver() && !clients.jobs().contains(row)) {
      clients.silenceState(row).isDisconnected = true;
    }
  }

  /** Waits for a service that a node has told to register later, if this shard has it. */
  public void onRefused(String id, long sinceNanos, long waitNanos, long nowNanos) {
    int row = rowOf(id);
    if (row != NONE && !verdict(row).isOver() && !clients.jobs().contains(row)) {
      SilenceState silenceState = clients.silenceState(row);
      silenceState.refusal = blind.refusal(silenceState.refusal, sinceNanos, waitNanos, nowNanos);
    }
  }

  /** Returns the blind periods, for the inputs that begin them. Shard's thread only. */
  public BlindPeriods blind() {
    return blind;
  }

  /**
   * Returns the causes that have lasted for {@link BlindPeriods#ALERT_AFTER_NANOS}, or have
   * postponed a verdict for so long. Each must become an alert. A backlog of verdicts that is this
   * old counts as a stall.
   */
  public List<ProlongedBlindness> blindness(long nowNanos) {
    List<ProlongedBlindness> all = new ArrayList<>();
    for (BlindCause cause : BlindCause.values()) {
      int[] jumped = cause == BlindCause.CLOCK_JUMP ? jumpedRuns(nowNanos) : null;
      int postponed =
          jumped != null
              ? jumped.length
              : judge.rareFlags().countPostponed(cause) + blind.waitsPostponed(cause).size();
      // A cause that goes on was last recorded at a tick.
      BlindPeriod period =
          cause == BlindCause.STALL && wheel.lagNanos() >= BlindPeriods.ALERT_AFTER_NANOS
              ? BlindPeriod.ofOne(cause, nowNanos - wheel.lagNanos(), nowNanos, 0)
              : blind.lastLong(cause, nowNanos - Nanos.SECOND);
      boolean isOngoing = period != null;
      if (postponed > 0 || isOngoing) {
        int row = judge.rareFlags().firstPostponed(cause);
        if (!isOngoing && row >= 0 && !judge.isJob(row)) {
          // A period that is over still delays the services that have been silent since.
          period = blind.lastLong(cause, clients.lastArrivalNanos(row));
        }
        IntStream rows =
            jumped != null ? IntStream.of(jumped) : judge.rareFlags().postponedRows(cause);
        List<Overdue> overdue = overdue(cause, rows, nowNanos);
        all.add(ProlongedBlindness.of(cause, postponed, overdue, isOngoing, period, nowNanos));
      }
    }
    return all;
  }

  /** Returns the latest overdue clients, and others that take their place when they are heard. */
  private List<Overdue> overdue(BlindCause cause, IntStream rows, long nowNanos) {
    Predicate<String> isOverdue =
        id -> rowOf(id) != NONE && judge.rareFlags().isPostponed(rowOf(id), cause);
    return Stream.of(
            judge.overdue(cause).retain(isOverdue, nowNanos),
            blind.waitsPostponed(cause).stream(),
            rows.limit(OVERDUE_LOOKS).mapToObj(row -> new Overdue(clients.id(row), Long.MAX_VALUE)))
        .flatMap(part -> part)
        .toList();
  }

  /**
   * Returns the time since this shard last heard a client, or {@link #SILENCE_UNKNOWN} during an
   * announced silence and until the first beat after a takeover. A beat or run that came late
   * counts from when its access node read it.
   */
  public long silenceNanos(int row, long nowNanos) {
    storage.check(row);
    Job job = clients.jobs().of(row);
    long nanos =
        job == null ? nowNanos - clients.lastArrivalNanos(row) : job.silenceNanos(nowNanos);
    return nanos < 0 || clients.is(row, RowFlags.UNHEARD) ? SILENCE_UNKNOWN : nanos;
  }

  /** Processes expired deadlines. Call every {@link ShardOptions#tickNanos}. */
  public void onTick(long nowNanos) {
    onTick(nowNanos, () -> true);
  }

  /**
   * As {@link #onTick(long)}, for a caller with a real clock. A tick that gave thousands of
   * verdicts would take long enough to be a stall, and that would postpone the others.
   *
   * @param mayGoOn asked after every {@value #DUE_PER_STEP} rows; false defers the rest
   */
  public void onTick(long nowNanos, BooleanSupplier mayGoOn) {
    if (clock.tick(nowNanos)) {
      long stepMillis = clock.takeStepMillis();
      if (stepMillis != 0) {
        hasClockStepped = true;
        clients.jobs().forEachRow(row -> onClockStep(row, stepMillis));
      }
      broker.onTick();
      blind.onTick(nowNanos);
      for (int seen = 0; seen < DUE_PER_TICK; seen += DUE_PER_STEP) {
        if (wheel.advance(nowNanos, DUE_PER_STEP, onDue) < DUE_PER_STEP
            || !mayGoOn.getAsBoolean()) {
          break;
        }
      }
    }
    clients.compact(onMoved);
  }

  /** Counts the jobs whose runs are overdue by the wall clock alone. */
  private int[] jumpedRuns(long nowNanos) {
    long nowMillis = clock.epochMillisAt(nowNanos);
    return clients
        .jobs()
        .rows((job, row) ->
            job.deadlineBeforeJumpMillis() != 0
                && job.deadlineBeforeJumpMillis() < nowMillis
                && !judge.verdict(row).isOver());
  }

  /** Returns, once, whether the wall clock has stepped. */
  public boolean takeClockStep() {
    boolean had = hasClockStepped;
    hasClockStepped = false;
    return had;
  }

  /**
   * Moves a job's schedule to a wall clock that has stepped, and notes the deadline that it had.
   */
  public void onClockStep(int row, long stepMillis) {
    Job job = Objects.requireNonNull(clients.jobs().of(row));
    job.keepLastRun(stepMillis, clock);
    if (job.deadlineBeforeJumpMillis() == 0 && job.hasDeadline()) {
      job.onClockJump(
          Math.max(
              0,
              clock.epochMillisAt(judge.deadlines().deadlineNanos(row, Verdict.DEAD))
                  - stepMillis));
    }
    clients.jobs().onClockStep(row);
    if (!judge.verdict(row).isOver()) {
      judge.arm(row);
    }
  }

  private void onDue(int row) {
    if (!broker.onDue(row) && judge.onDue(row)) {
      judge.forget(row);
    }
  }

  /** Returns a client's phi, which is finite and not negative. Does not allocate. */
  public double phi(int row, long nowNanos) {
    return reader.phi(row, nowNanos);
  }

  /** Returns a client's current state. */
  public ClientSnapshot snapshot(int row, long nowNanos) {
    return reader.snapshot(row, nowNanos);
  }

  ClientTable table() {
    return clients;
  }

  /**
   * Adds the ids of the clients that have ended an announced silence early since the last call.
   * Their records still excuse them. Returns whether there were any.
   */
  public boolean takeWoken(Collection<String> ids) {
    return beats.takeWoken(ids);
  }

  /** Adds the ids of the jobs whose records are out of date, although their verdicts are not. */
  public void takeUnsaved(Collection<String> ids) {
    clients.jobs().takeUnsaved(ids, idOfRow);
  }

  /** Visits, once, the services with a fixed timeout that have beaten before they were due. */
  public void takeEarly(Consumer<String> visitor) {
    beats.takeEarly(visitor);
  }

  /** Returns the versions of the services. */
  public ServiceStateVersions versions() {
    return judge.versions;
  }

  /** Returns whether a client is DEAD because it has reported a failure. */
  public boolean hasReportedFailure(int row) {
    return verdict(row) == Verdict.DEAD && judge.isReported(row);
  }

  /** Returns, once, whether a record that shows this client as UNKNOWN may have been stored. */
  public boolean takeSavedUnknown(int row) {
    boolean wasSaved = judge.rareFlags().savedUnknown.get(row);
    judge.rareFlags().savedUnknown.clear(row);
    return wasSaved;
  }

  /** Returns the jobs. */
  public JobTable jobs() {
    return clients.jobs();
  }

  /** Returns the recorder of recent beats and phi. */
  public ClientTraces traces() {
    return judge.traces();
  }

  /** Passes all further beats to a listener. Each beat then allocates. */
  public void listen(ArrivalListener listener) {
    beats.listen(listener);
  }

  /** Returns the counts of beats and mistakes. */
  public BeatStatistics statistics() {
    return beats.statistics();
  }

  /** Returns the input for clients behind an MQTT broker. */
  public BrokerMessageHandler broker() {
    return broker;
  }

  /** Returns the interval adjuster. Use it only on the shard's thread. */
  public IntervalAdjuster pacing() {
    return pacing;
  }

  /** Returns the record needed for a takeover. An undeclared interval is 0 in its spec. */
  public ClientRecord record(int row, String home, long nowNanos, long nowEpochMillis) {
    return reader.record(row, home, nowNanos, nowEpochMillis);
  }

  /** Returns whether a client would be DEAD by now if this node had never been blind. */
  public boolean isPastDeadline(int row, long nowNanos) {
    return reader.isPastDeadline(row, nowNanos);
  }

  /** Visits every row in use; the visitor may drop the row it is given. */
  public void forEachRow(IntConsumer visitor) {
    for (int row = 0; row < storage.rowsBound(); row++) {
      if (storage.isInUse(row)) {
        visitor.accept(row);
      }
    }
  }

  /**
   * Visits one range of rows, so that callers can scan incrementally. Start with {@link
   * Integer#MAX_VALUE} and pass each result to the next call. Ticks may run in between. Clients
   * only move to lower rows, so none is skipped, but a moved client may be visited twice.
   *
   * @param bound exclusive upper bound of the range
   * @param rows size of the range, 1 or more
   * @return the next bound; 0 when the scan is complete
   */
  public int forEachRowBelow(int bound, int rows, IntConsumer visitor) {
    int from = Math.min(bound, storage.rowsBound());
    int until = Math.max(0, from - rows);
    for (int row = from - 1; row >= until; row--) {
      if (storage.isInUse(row)) {
        visitor.accept(row);
      }
    }
    return until;
  }

  /** Returns the number of clients. */
  public int size() {
    return storage.size();
  }

  /** Returns the number of clients with this verdict. */
  public int count(Verdict verdict) {
    return judge.count(verdict);
  }

  /** What a client declared, without the cost of a snapshot. */
  public ClientSpec spec(int row) {
    storage.check(row);
    return clients.spec(row, clients.intervalNanos(row));
  }

  /** Returns whether an observed interval has replaced the client's declared one. */
  public boolean isIntervalOverridden(int row) {
    storage.check(row);
    return PhiModel.isIntervalOverridden(storage.page(row), storage.at(row));
  }

  /** Returns the interval that a client has declared if it is judged by a longer one, or else 0. */
  public long overruledIntervalNanos(int row) {
    return clients.declaredNanos(row, 0);
  }

  /** The id of a client, without the cost of a snapshot. */
  public String id(int row) {
    storage.check(row);
    return clients.id(row);
  }

  /** Returns the machine that a client has named, or the empty string. */
  public String machine(int row) {
    return clients.machine(row);
  }

  /** Returns whether a client's id starts with these UTF-8 bytes. Does not allocate. */
  public boolean idStartsWith(int row, byte[] start) {
    storage.check(row);
    return clients.idStartsWith(row, start);
  }

  /** Returns whether an id contains some UTF-8, in which the letters A to Z are in lower case. */
  public boolean idContains(int row, byte[] part) {
    storage.check(row);
    return clients.idContains(row, part);
  }

  /** The verdict of a client, without the cost of a snapshot. */
  public Verdict verdict(int row) {
    storage.check(row);
    return judge.verdict(row);
  }

  /**
   * Returns whether the client may be alive beyond this node's reach. That is the case if no beat
   * has arrived since a takeover or since a node went away. It is also the case if the client had
   * to find another node while one is out of reach. SUSPECT and DEAD verdicts for such a client are
   * partial.
   */
  public boolean mayBePartitioned(int row) {
    storage.check(row);
    return judge.mayBePartitioned(row);
  }

  /** Returns whether verdicts are still suspended after a stall. */
  public boolean isSettling() {
    return clock.isSettling();
  }
}
