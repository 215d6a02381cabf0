package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriod.Scope;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.clock.MajorityWallClock;
import io.phial.core.overload.NodeClientLimit;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceState;
import io.phial.core.record.ServiceTiming;
import io.phial.core.report.Caller;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.shard.VerdictSink;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Judges the clients of one shard, in the slots that this node owns. It applies their reports,
 * publishes and saves their verdicts, and confirms their durable reports. Not thread-safe.
 */
/*
 * A durable report is confirmed once it is on disk. Any later owner reads it from there, so it does
 * not matter whether this node still owns the slot by then.
 */
public final class Owner {
  /** Each cleared client is saved, and beats wait meanwhile. */
  private static final int CLEARED_ROWS_MAX = 128;

  /**
   * Invalidates any sum of slots. With 0, the others could cover all, and clients would count
   * twice.
   */
  public static final int SLOTS_UNSURE = -(1 << 20);

  /**
   * A node that stalls this long may have been declared dead. It then waits as long to find out.
   */
  private static final long FENCE_NANOS = 2 * SECOND;

  /** A round of timings is this large at most, and this far from the next. */
  private static final int TIMINGS_PER_ROUND = 500;

  private static final long ROUND_NANOS = 500 * MILLI;

  /** The logical clocks of two nodes that talk to each other differ by less. */
  private static final long SKEW_MICROS = 500_000;

  private static final int QUEUED_MAX = 1 << 16;
  private static final int BEATS_PER_BATCH = Long.SIZE;
  private static final String UNSCHEDULED = "its schedule is no longer expected";
  private static final byte[] NO_PAYLOAD = {};
  private static final Reply NOT_STORED =
      new Reply.Refused(Reply.Refused.Cause.UNDELIVERED, "no disk has stored this report", 1_000);

  /**
   * A verdict to publish.
   *
   * @param isPartial whether a node that is out of reach may know better
   */
  public record Event(VerdictChange change, long incarnation, boolean isPartial) {}

  /** What an owner asks its node to do. No method may call the owner. */
  public interface Actions {
    /** Sends an answer or a notice to an access node, which may be this one. */
    void send(String node, Message message);

    /** Publishes a verdict that is not the state of a service. */
    void publish(Event event, long nowNanos);

    /**
     * Saves the state of a service, in one write with the verdict that has led to it.
     *
     * @param durableReport if not 0, call {@link #onSaved} with this number when the outcome is
     *     known
     */
    void save(ServiceState state, @Nullable Event event, long durableReport, long nowNanos);

    /** Replaces the {@linkplain ServiceTiming#encode timings} of some slots. They may be lost. */
    void saveTimings(Map<Integer, byte[]> bySlot);

    /** Returns, once, those of some slots whose states found no room and must be saved again. */
    default BitSet takeDropped(BitSet slots) {
      return new BitSet();
    }

    /** Returns whether this node has just met another, whose states may not have arrived yet. */
    default boolean mayLackStates() {
      return false;
    }

    /** Returns the logical clock, in microseconds, that belongs to an instant. */
    long clockAt(long nowNanos);

    /** Returns for how long this node has been running since a client was first expected. */
    default long expectedForNanos(String id) {
      return 0;
    }

    /** As {@link #expectedForNanos}, with the time in which this node was down. */
    default long expectedAgoNanos(String id) {
      return 0;
    }

    /**
     * Saves a job as a fact.
     *
     * @param reports those since its last save
     * @param durableReport if not 0, call {@link #onSaved} with this number when the outcome is
     *     known
     */
    void saveJob(ClientRecord record, List<JobReport> reports, long durableReport);

    /**
     * Returns what the facts say about a job, or null if they know of none.
     *
     * @param expected the schedule that an operator has set, or null
     */
    @Nullable ClientRecord takeJob(String id, @Nullable Schedule expected);

    /** Returns the nanoseconds since each of a job's latest runs ended, by incarnation. */
    Map<Long, Long> endedRuns(String id);

    /** Returns how far the time of day has stepped, either way, since a job's record was saved. */
    long clockStepMillis(String id);

    /** Calls {@link Shard#register} within the quotas, or returns why not. */
    Reply.@Nullable Refused register(
        ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos);

    /** Runs a step that may register a client, or returns which quota forbids that. */
    default Reply.@Nullable Refused withinQuotas(
        ClientSpec spec, Caller caller, boolean mayBeKnown, Runnable list, long nowNanos) {
      list.run();
      return null;
    }

    /** Returns the secret from which the tickets of datagrams are derived. */
    SessionMasterSecret secret();

    /** Returns the time of day that belongs to an instant. */
    long epochMillisAt(long nowNanos);

    /**
     * Returns why a new client must wait, or null. Datagram clients were asked for at their port.
     */
    default Reply.@Nullable Refused admit(String id) {
      return null;
    }

    /**
     * Receives a client's payload, which may be empty, and its protocol unless a connection has it.
     */
    default void onPayload(String id, String protocol, byte[] payload, long nowNanos) {}

    /** A job's run has ended. Its payload, if it had one, has been passed on before. */
    default void onRunEnded(String id) {}

    /** Returns a client's latest payload, which may be empty. */
    default byte[] payloadOf(String id) {
      return NO_PAYLOAD;
    }

    /** A sender has taken the id from a connection that was still open. */
    default void onReplacedSender(
        ClientSpec spec, Caller sender, Caller before, long incarnationBefore, long nowNanos) {}

    /** A connection has beaten for an id that a younger one holds. */
    default void onIgnoredSender(
        ClientSpec spec, Caller sender, Caller holder, long holderIncarnation, long nowNanos) {}

    /** A sender without a connection is about to register or beat. */
    default void onConnectionlessSender(ClientSpec spec, Caller sender, long nowNanos) {}

    /** A probed client has closed its port after this many beats. Each failed probe repeats it. */
    default void onPortClosed(String id, long beats, long nowNanos) {}

    /** The agent of a registered client has reported a failed check. It repeats the report. */
    default void onFailedCheck(String id, long nowNanos) {}

    /** Adds the unflushed failed checks of a service to the history. */
    default void publishFailedChecks(String id, SavedChecks checks) {}

    /** A client has announced a silence. */
    default void onQuiet(String id) {}

    /** A full shard has dropped a DEAD job before its time. */
    default void onJobEvicted(String id) {}

    /** A full shard cannot register a running or DEAD service that the disks have. */
    default void onNoRoom(String id) {}

    /** A client is registered from a record. All that this node remembers of it is out of date. */
    default void onRestored(ClientRecord record) {}
  }

  /** What this node may do with the reports of a slot. */
  enum SlotState {
    /** Another node owns it. */
    FOREIGN,
    /** Its records are on their way. Reports wait for them, in order. */
    LOADING,
    /**
     * Some disks have not answered. Reports are applied, but a client may be missing or outdated.
     */
    INCOMPLETE,
    /** All its clients are registered. */
    OWNED
  }

  private final String selfId;
  private final Actions actions;
  private final Shard shard;
  private final ReportDispatcher reports;
  private final ReportPrecedence precedence = new ReportPrecedence();
  private final SlotState[] slots = new SlotState[Slots.COUNT];
  private final long[] timingsDueNanos = new long[Slots.COUNT];
  private final ArrayDeque<Delivery> queued = new ArrayDeque<>();
  private final ArrayDeque<VerdictChange> verdicts = new ArrayDeque<>();
  private final Set<String> changed = new LinkedHashSet<>();
  private final Set<String> jobsToLoad = new LinkedHashSet<>();

  /** The jobs that had no record, and stayed only because they were still expected. */
  private final Set<String> jobsWithoutRecord = new HashSet<>();

  private final ArrayDeque<ServiceState> removals = new ArrayDeque<>();

  /** The last verdict of each service that is about to be saved. */
  private final Map<String, Event> events = new HashMap<>();

  /** The {@link ServiceState#failure} of the registered services that have one. */
  private final Map<String, Long> failures = new HashMap<>();

  /** The clients of the durable reports that are not yet on their way to the disks, by number. */
  private final Map<Long, String> unsavedDurableReports = new LinkedHashMap<>();

  /** The durable reports that wait for the disks, by number. */
  private final Map<Long, UnconfirmedReport> durableReports = new HashMap<>();

  private record UnconfirmedReport(Delivery delivery, Reply reply, boolean isDatedEarly) {}

  private final int[] batchRows = new int[BEATS_PER_BATCH];
  private final int[] batchSessions = new int[BEATS_PER_BATCH];
  private final int[] batchSequences = new int[BEATS_PER_BATCH];

  /** Since when this owner has missed each expected client. */
  private final Map<String, Long> missingSinceNanos = new HashMap<>();

  /** Since when each client is expected. That may be before this process began. */
  private final Map<String, Long> expectedSinceNanos = new HashMap<>();

  /** Likewise, with the time in which this node was down. That time counts only for alerts. */
  private final Map<String, Long> awaitedSinceNanos = new HashMap<>();

  private Map<String, Schedule> scheduled = Map.of();
  private boolean hasView;
  private boolean isShared;
  private boolean isLoading = true;
  private boolean isImpaired;
  private boolean isRestoring;
  private long tickNanos;
  private long fencedUntilNanos;
  private long loadSinceNanos;
  private long roundNanos;
  private long checkpointNanos = 10 * SECOND;
  private long dropped;
  private long lastDurableReport;

  /** The slots that are OWNED or INCOMPLETE, and the index of the last one in a checkpoint. */
  private int[] activeSlots = {};

  private int turn;

  /** Creates an owner without slots. */
  public Owner(
      String selfId,
      ShardOptions options,
      NodeClientLimit capacity,
      RandomGenerator random,
      Actions actions,
      long nowNanos) {
    this.selfId = selfId;
    this.actions = actions;
    VerdictSink sink =
        new VerdictSink() {
          @Override
          public void onVerdict(int row, VerdictChange change) {
            verdicts.add(change);
          }

          @Override
          public void onJobEvicted(String id) {
            actions.onJobEvicted(id);
          }

          @Override
          public void onForgotten(int row) {
            forget(row);
          }

          @Override
          public void onFailedChecks(String id, SavedChecks checks) {
            actions.publishFailedChecks(id, checks);
          }
        };
    this.shard = new Shard(options, capacity, sink, nowNanos);
    shard.timeOfDay(actions::epochMillisAt);
    this.reports =
        new ReportDispatcher(shard, options.allProfiles(), random, precedence, changed, actions);

    this.tickNanos = nowNanos;
    this.fencedUntilNanos = nowNanos;
    Arrays.fill(slots, SlotState.FOREIGN);
    this.roundNanos = nowNanos;
  }

  /** Returns the shard, for queries and settings. Reports must go through the owner. */
  public Shard shard() {
    return shard;
  }

  /** Applies a report, or keeps it until its slot is loaded. */
  public void onDelivery(Delivery delivery, long nowNanos) {
    Report report = delivery.report();
    if (report instanceof Report.BrokerState state && state.isConnected()) {
      shard.broker().onConnected(state.generation(), delivery.readNanos(), nowNanos);
      return;
    } else if (report instanceof Report.BrokerState) {
      shard.broker().onAway(nowNanos);
      return;
    } else if (report instanceof Report.Shed shed) {
      long sinceNanos = Nanos.earlier(delivery.readNanos() - shed.agoNanos(), nowNanos);
      shard.blind().onShed(scopeOf(shed.input()), sinceNanos, shed.waitNanos(), nowNanos);
      shed.ids().forEach(id -> shard.onRefused(id, sinceNanos, shed.waitNanos(), nowNanos));
      return;
    }
    SlotState state = report.from().isAnonymous() ? SlotState.OWNED : slots[report.slot()];
    if (state == SlotState.LOADING && queued.size() < QUEUED_MAX) {
      queued.add(delivery);
    } else if (state == SlotState.LOADING
        || state == SlotState.FOREIGN
        || (delivery.request() != 0 && durableReports.size() >= QUEUED_MAX)
        || mayGetLost(report, nowNanos)) {
      dropped += delivery.request() == 0 ? 1 : 0;
      answer(delivery, Status.NOT_NOW);
    } else {
      apply(delivery, state == SlotState.INCOMPLETE, nowNanos);
    }
  }

  private static Scope scopeOf(Report.Input input) {
    return switch (input) {
      case DATAGRAMS -> Scope.DATAGRAMS;
      case CONNECTIONS -> Scope.CONNECTIONS;
      case OTHERS -> Scope.OTHER_INPUTS;
      case REGISTRATIONS -> Scope.WITHOUT_FIRST_BEAT;
    };
  }

  /**
   * Whether a report starts an incarnation that only this node would know until the fence ends. If
   * the node pauses again before that, the next owner misses the incarnation. A durable report
   * waits for the disks anyway.
   */
  private boolean mayGetLost(Report report, long nowNanos) {
    boolean isFirstBeat =
        report instanceof Report.Open open
            ? !open.from().isAnonymous()
            : report instanceof Report.Declaring && !report.isRetried();
    if (!isFirstBeat || !isFenced(nowNanos)) {
      return false;
    }
    // Any other client must be heard at once, or it could be declared DEAD meanwhile.
    int row = reports.rowOf(report.from());
    return row == Shard.NONE || shard.verdict(row).isOver();
  }

  private void apply(Delivery delivery, boolean mayBeKnown, long nowNanos) {
    Report report = delivery.report();
    int row = reports.rowOf(report.from());
    if (report instanceof Report.Beat
        && report.from().isAnonymous()
        && (row == Shard.NONE || shard.verdict(row) != Verdict.ALIVE)) {
      actions.send(delivery.origin(), new Message.Notice(report.from(), Status.RECOVERED));
    }
    // A punctual beat is dated by its arrival. Any other report counts from when it may have been
    // sent.
    boolean needsDate =
        isDurable(report) || nowNanos - delivery.earliestNanos() > ReportPrecedence.LATE_NANOS;
    if (needsDate && isNamedService(row)) {
      version(row, nowNanos);
    }
    boolean isDatedEarly = mayFollowUnknownBeat(delivery, row);
    int verdictsBefore = verdicts.size();
    Reply reply = reports.apply(delivery, row, mayBeKnown, nowNanos);
    if (nowNanos - delivery.earliestNanos() > BlindPeriods.LATE_NANOS
        && verdicts.size() > verdictsBefore
        && isNamedService(reports.rowOf(report.from()))) {
      // The report may have waited for an owner, in a time that no node counts as blind.
      verdicts.add(verdicts.removeLast().unknownSince(delivery.earliestNanos()));
    }
    if (reply == Status.UNKNOWN && isDurable(report) && mayLackStates(nowNanos)) {
      // "No such client" would confirm a goodbye that the state from another node then undoes.
      reply = Status.NOT_NOW;
    } else if (reply == Status.UNKNOWN && mayBeKnown && isAboutToRegister(report, nowNanos)) {
      reply = Status.NOT_NOW;
    }
    if (needsDate) {
      date(delivery, reply, reports.rowOf(report.from()), nowNanos);
    }
    // The next owner must not go on excusing a client that has ended its silence.
    boolean hasWoken = shard.takeWoken(changed);
    // A job that has just lost its schedule is LEFT already, but perhaps on no disk yet.
    boolean isDone = reply instanceof Reply.Applied || (isRetirement(report) && isRetiredJob(row));
    boolean mayNeedStore = delivery.request() != 0 && isDone && !report.from().isAnonymous();
    row = mayNeedStore ? reports.rowOf(report.from()) : Shard.NONE;
    if (row != Shard.NONE && (shard.jobs().contains(row) || isDurable(report) || hasWoken)) {
      durableReports.put(
          ++lastDurableReport,
          new UnconfirmedReport(delivery, reply, isDatedEarly && isNamedService(row)));
      unsavedDurableReports.put(lastDurableReport, shard.id(row));
      saveChanges(nowNanos);
    } else {
      saveChanges(nowNanos);
      answer(delivery, reply);
    }
  }

  /**
   * Whether a durable report has waited in a stall, during which its client may have beaten at
   * another node. The report is dated by the start of that stall, so such a beat would seem later.
   */
  private boolean mayFollowUnknownBeat(Delivery delivery, int row) {
    Report report = delivery.report();
    return isDurable(report)
        // A broker repeats no last will, and an operator's word says nothing about beats.
        && !(report instanceof Report.Will)
        && !isRetirement(report)
        && delivery.waitedNanos() > StallDetector.STALL_NANOS
        && !reports.senders.hasStayedConnected(delivery, row);
  }

  /** If a slow disk made a fleet register again, that storm would slow it further. */
  private boolean isAboutToRegister(Report report, long nowNanos) {
    return report instanceof Report.Beat
        && report.from() instanceof Sender.Datagram
        && !shard.blind().isInMinority()
        && nowNanos - loadSinceNanos < BlindPeriods.ALERT_AFTER_NANOS;
  }

  private void date(Delivery delivery, Reply reply, int row, long nowNanos) {
    if (!isNamedService(row)) {
      return;
    }
    // A repeated goodbye or failure is confirmed too, so the state must get its later date.
    boolean isEnd =
        reply instanceof Reply.Applied
            && isDurable(delivery.report())
            && shard.verdict(row).isOver();
    boolean isAccepted = isEnd || precedence.isLast(shard.id(row), delivery);
    if (isAccepted || shard.versions().hasNewBeat(row)) {
      // Another owner may have dated the beat just before it by its arrival, which is a bit later.
      long atNanos = delivery.earliestNanos() + (isAccepted ? ReportPrecedence.LATE_NANOS : 0);
      shard.versions().onReport(row, clockAt(Nanos.earlier(atNanos, nowNanos), nowNanos));
      shard.onLastBeatWaited(row, delivery.earliestNanos(), nowNanos);
    }
  }

  private long clockAt(long atNanos, long nowNanos) {
    return actions.clockAt(nowNanos) - (nowNanos - atNanos) / 1_000;
  }

  private long version(int row, long nowNanos) {
    return shard.versions().current(row, actions.clockAt(nowNanos), nowNanos);
  }

  private boolean isNamedService(int row) {
    return row != Shard.NONE
        && !shard.jobs().contains(row)
        && (shard.versions().last(row) != 0
            || !shard.id(row).startsWith(ClientIds.ANONYMOUS_PREFIX));
  }

  static boolean isRetirement(Report report) {
    return report instanceof Report.Goodbye goodbye && goodbye.isRetirement();
  }

  /** Whether a report must be made durable, whoever sends it. Any report of a job must be too. */
  static boolean isDurable(Report report) {
    return report instanceof Report.Goodbye
        || report instanceof Report.Failure
        || report instanceof Report.Quiet
        || report instanceof Report.Will
        || report instanceof Report.Run
        || (report instanceof Report.DeclaredBeat beat && beat.quietMillis() > 0);
  }

  private void answer(Delivery delivery, Reply reply) {
    if (delivery.request() != 0) {
      actions.send(delivery.origin(), new Message.Answer(delivery.request(), reply));
    } else if (isNews(reply) && !(delivery.report().from() instanceof Sender.Named)) {
      actions.send(delivery.origin(), new Message.Notice(delivery.report().from(), reply));
    }
  }

  private static boolean isNews(Reply reply) {
    return !reply.equals(Reply.APPLIED) && reply != Status.NOT_NOW && reply != Status.OUTDATED;
  }

  /** As {@link #onDelivery} for a beat on a connection of this node. Usually allocates nothing. */
  public void onLocalBeat(String id, int connection, long nowNanos) {
    int row = shard.rowOf(id);
    if (!reports.senders.isHeldBy(row, selfId, connection) || shard.verdict(row) != Verdict.ALIVE) {
      onDelivery(localBeat(new Sender.Connected(id, connection), nowNanos), nowNanos);
      return;
    }
    reports.beats.countBeatOfHolder(row, nowNanos);
    Reply reply = reports.beats.afterBeat(row);
    if (isNews(reply)) {
      answer(localBeat(new Sender.Connected(id, connection), nowNanos), reply);
    }
    saveChanges(nowNanos);
  }

  /**
   * As {@link #onDelivery} for plain datagrams that this node has just read. Usually allocates
   * nothing. With many clients, memory latency dominates, so their rows are fetched in parallel.
   */
  public void onLocalBeats(
      int[] sessions, long[] tickets, int[] sequences, int count, long nowNanos) {
    for (int from = 0; from < count; from += BEATS_PER_BATCH) {
      int size = Math.min(BEATS_PER_BATCH, count - from);
      System.arraycopy(sessions, from, batchSessions, 0, size);
      shard.rowsOfSessions(batchSessions, batchRows, size);
      int known = 0;
      long others = 0;
      for (int i = 0; i < size; i++) {
        int session = sessions[from + i];
        long ticket = tickets[from + i];
        int row =
            ticket == SessionTickets.NONE || batchRows[i] == Shard.NONE
                ? batchRows[i]
                : reports.rowOf(session, ticket);
        if (row == Shard.NONE) {
          others |= 1L << i;
        } else {
          batchRows[known] = row;
          batchSessions[known] = session;
          batchSequences[known++] = sequences[from + i];
        }
      }
      shard.onBeats(batchRows, batchSequences, known, nowNanos);
      for (int i = 0; i < known; i++) {
        Reply reply =
            reports.beats.afterDatagram(batchRows[i], batchSessions[i], batchSequences[i]);
        if (isNews(reply)) {
          answer(
              localBeat(new Sender.Datagram(batchSessions[i], 0, batchSequences[i]), nowNanos),
              reply);
        }
      }
      // These come last, because a new session's counter must not continue from the old one's.
      for (; others != 0; others &= others - 1) {
        int i = from + Long.numberOfTrailingZeros(others);
        onDelivery(
            localBeat(new Sender.Datagram(sessions[i], tickets[i], sequences[i]), nowNanos),
            nowNanos);
      }
    }
    saveChanges(nowNanos);
  }

  private Delivery localBeat(Sender from, long nowNanos) {
    return new Delivery(selfId, 0, new Report.Beat(from, NO_PAYLOAD), nowNanos, 0);
  }

  /**
   * Judges the clients that are due. Call every {@link ShardOptions#tickNanos}, and at least once a
   * second while the shard is empty.
   *
   * @param lagNanos for how long reports may be missing, from other nodes or from this one
   * @param hasTime once it returns false, the remaining verdicts wait for the next tick
   */
  public void onTick(long lagNanos, long nowNanos, BooleanSupplier hasTime) {
    if (nowNanos - tickNanos > FENCE_NANOS) {
      fencedUntilNanos = nowNanos + FENCE_NANOS;

      if (isShared) {
        shard.blind().onStall(nowNanos, fencedUntilNanos, nowNanos);
      }
    }
    tickNanos = nowNanos;
    if (!hasView) {
      // Only the nodes of the view are told about the broker.
      shard.broker().awaitConfirmationsFrom(nowNanos);
    } else if (shard.blind().isRefilling(nowNanos) && !actions.mayLackStates()) {
      shard.blind().onRefilled();
    }
    shard.blind().onLag(lagNanos, nowNanos);
    shard.onTick(
        nowNanos,
        () -> {
          // Most of a verdict's cost is here.
          saveChanges(nowNanos);
          return hasTime.getAsBoolean();
        });
    saveChanges(nowNanos);
    if (!jobsToLoad.isEmpty() && !isFenced(nowNanos)) {
      List<String> ids = List.copyOf(jobsToLoad);
      jobsToLoad.clear();
      ids.forEach(id -> reloadJob(id, nowNanos));
    }
    precedence.expire(nowNanos);
    if (nowNanos - roundNanos >= ROUND_NANOS
        && shard.size() > shard.jobs().size()
        && !isFenced(nowNanos)) {
      roundNanos = nowNanos;
      checkpoint(nowNanos);
      shard.checks().sweep(changed);
      saveChanges(nowNanos);
    }
  }

  /** Sets whether gossip distrusts this node. It is then blind. */
  public void impaired(boolean value, long nowNanos) {
    isImpaired = value;
    shard.blind().impaired(value, nowNanos);
  }

  /**
   * Sets the clients that must exist, and declares DEAD those that have not come. Call it about
   * once a second. Blind time lengthens the wait for a client.
   *
   * @param ids valid ids that belong to this shard, whichever node owns them; immutable
   * @param schedules for those of the ids that are jobs, each with an interval or a cron
   *     expression; immutable. They replace what the jobs declare. A job that has never run is
   *     UNKNOWN until its first run is overdue. One that loses its schedule is LEFT, unless it is
   *     DEAD.
   */
  public void expect(
      Set<String> ids, Map<String, Schedule> schedules, long waitNanos, long nowNanos) {
    shard.keepRegistered(ids);
    missingSinceNanos.keySet().retainAll(ids);
    expectedSinceNanos.keySet().retainAll(ids);
    awaitedSinceNanos.keySet().retainAll(ids);
    for (String id : ids) {
      expectedSinceNanos.computeIfAbsent(id, first -> nowNanos - actions.expectedForNanos(id));
      awaitedSinceNanos.computeIfAbsent(id, first -> nowNanos - actions.expectedAgoNanos(id));
    }
    shard.schedules(schedules);
    for (String id : scheduled.keySet()) {
      int row = schedules.containsKey(id) ? Shard.NONE : shard.rowOf(id);
      if (row != Shard.NONE && !shard.verdict(row).isOver()) {
        shard.onGoodbye(row, UNSCHEDULED, nowNanos);
      } else if (row != Shard.NONE && jobsWithoutRecord.contains(id)) {
        jobsToLoad.add(id);
      }
    }
    jobsWithoutRecord.retainAll(schedules.keySet());
    scheduled = schedules;
    for (String id : ids) {
      Schedule schedule = schedules.get(id);
      if (schedule != null) {
        expectJob(id, schedule, nowNanos);
      } else if (slots[Slots.slotOf(id)] != SlotState.OWNED || shard.rowOf(id) != Shard.NONE) {
        missingSinceNanos.remove(id);
      } else if (isMissing(id, waitNanos, nowNanos)) {
        // If a quota refuses the id, the wait starts again.
        missingSinceNanos.remove(id);
        awaitedSinceNanos.put(id, nowNanos);
        long clock =
            clockAt(Objects.requireNonNull(expectedSinceNanos.put(id, nowNanos)), nowNanos);
        actions.withinQuotas(
            ClientSpec.of(id),
            Caller.UNKNOWN,
            false,
            () -> shard.onMissing(id, nowNanos),
            nowNanos);
        if (shard.rowOf(id) != Shard.NONE) {
          // This must lose to any report that another node has had since the wait began.
          shard.versions().onReport(shard.rowOf(id), clock);
        }
      }
    }

    Map<String, Long> waits = new HashMap<>(awaitedSinceNanos);
    waits.keySet().retainAll(missingSinceNanos.keySet());
    shard.blind().onWaits(waits, waitNanos, nowNanos);
    saveChanges(nowNanos);
  }

  /**
   * Makes the jobs LEFT that wait for a first run which nobody expects any more. A node with old
   * facts may have registered them again, and lost their slots before it learned of the removal.
   *
   * @param isForgotten whether an id's expectation is known to be removed, and not just missing
   */
  public void retireForgottenJobs(Predicate<String> isForgotten, long nowNanos) {
    for (int row : shard.jobs().rows((job, at) -> shard.verdict(at) == Verdict.UNKNOWN)) {
      if (!scheduled.containsKey(shard.id(row)) && isForgotten.test(shard.id(row))) {
        shard.onGoodbye(row, UNSCHEDULED, nowNanos);
      }
    }
    saveChanges(nowNanos);
  }

  private boolean isMissing(String id, long waitNanos, long nowNanos) {
    // The wait goes on at a new owner, but the client gets the time to find that.
    long earliestNanos = nowNanos - Math.max(0, waitNanos - shard.blind().failoverNanos(0));
    long sinceNanos =
        missingSinceNanos.computeIfAbsent(
            id,
            absent -> Nanos.later(earliestNanos, expectedSinceNanos.getOrDefault(id, nowNanos)));
    // Until the next tick, a stall that has just ended is not among the blind periods.
    return nowNanos - sinceNanos >= waitNanos
        && nowNanos - tickNanos < FENCE_NANOS
        && !shard.isSettling()
        && nowNanos - shard.blind().endOfWaitNanos(sinceNanos, waitNanos) >= 0;
  }

  /** Registers a job at once, so that its record keeps the time from which its first run is due. */
  private void expectJob(String id, Schedule schedule, long nowNanos) {
    int row = shard.rowOf(id);
    if (row != Shard.NONE) {
      shard.reschedule(row, schedule, nowNanos);
    } else if (slots[Slots.slotOf(id)] == SlotState.OWNED && !mayHaveLostSlots(nowNanos)) {
      Runnable list = () -> shard.declareJob(ClientSpec.of(id), nowNanos);
      actions.withinQuotas(ClientSpec.of(id), Caller.UNKNOWN, false, list, nowNanos);
    }
  }

  /**
   * Makes some of the chosen clients LEFT, because an operator frees the room of their prefix. The
   * bound and the result are those of {@link Shard#forEachRowBelow}.
   *
   * @param orderNanos when the order was given; a durable report since then is kept
   */
  public int retireSome(
      int bound, String prefix, Predicate<String> isChosen, long orderNanos, long nowNanos) {
    return changeSome(
        bound,
        nowNanos,
        row -> {
          if (shard.verdict(row) == Verdict.LEFT || !isChosen.test(shard.id(row))) {
            return;
          }
          long ageNanos = precedence.durableReportAgeNanos(shard.id(row), nowNanos);
          if (ageNanos < 0 || ageNanos >= nowNanos - orderNanos) {
            shard.onGoodbye(row, "an operator has forgotten all of " + prefix, nowNanos);
          }
        });
  }

  /**
   * Likewise forgets some of the chosen clients that are LEFT, before their retention has ended.
   */
  public int dropSomeRetired(int bound, Predicate<String> isChosen, long nowNanos) {
    return changeSome(
        bound,
        nowNanos,
        row -> {
          if (shard.verdict(row) == Verdict.LEFT && isChosen.test(shard.id(row))) {
            removeState(row);
            drop(row);
          }
        });
  }

  private int changeSome(int bound, long nowNanos, IntConsumer change) {
    int next = shard.forEachRowBelow(bound, CLEARED_ROWS_MAX, change);
    saveChanges(nowNanos);
    return next;
  }

  /** Answers the durable report that was saved with this number. */
  public void onSaved(long durableReport, boolean isDurable) {
    answerDurableReport(durableReport, isDurable ? null : NOT_STORED);
  }

  private void answerDurableReport(long durableReport, @Nullable Reply instead) {
    UnconfirmedReport waiting = durableReports.remove(durableReport);
    if (waiting != null) {
      // A node that is out of reach may have a beat that undoes it. A repeat has a later date.
      boolean mayBeUndone =
          waiting.isDatedEarly && shard.blind().wasNodeAwayAfter(waiting.delivery.earliestNanos());
      Reply reply = mayBeUndone ? Status.OUTDATED : waiting.reply;
      answer(waiting.delivery, instead == null ? reply : instead);
    }
  }

  /**
   * Whether other nodes may have registered clients of this one's slots, and their states are
   * missing.
   */
  private boolean mayLackStates(long nowNanos) {
    return isFenced(nowNanos) || shard.blind().isRejoining(nowNanos) || actions.mayLackStates();
  }

  private boolean mayHaveLostSlots(long nowNanos) {
    return (isShared && isImpaired) || isFenced(nowNanos);
  }

  /** Whether this node has just stalled for so long that others may have taken its clients. */
  public boolean isFenced(long nowNanos) {
    return isShared && (nowNanos - tickNanos > FENCE_NANOS || nowNanos - fencedUntilNanos < 0);
  }

  /** Verdicts and records wait behind the fence, because they may be about such clients. */
  private boolean mustWithhold(long nowNanos) {
    return isFenced(nowNanos) && verdicts.size() < QUEUED_MAX;
  }

  /** Gives the clients that were using a node time to find another. */
  public void onAccessNodeLost(String node, long nowNanos) {
    shard.blind().onNodeLost(nowNanos);
    reports.connections.onAccessNodeLost(node, nowNanos);
    saveChanges(nowNanos);
  }

  /**
   * Another node may have published the goodbye already, so neither a suspicion nor its end must
   * follow that.
   */
  private void dropSuspicionsBeforeGoodbyes() {
    Set<String> left = new HashSet<>();
    for (Iterator<VerdictChange> all = verdicts.descendingIterator(); all.hasNext(); ) {
      VerdictChange change = all.next();
      boolean isOfSuspicion =
          change.to() == Verdict.SUSPECT
              || (change.from() == Verdict.SUSPECT && change.to() == Verdict.ALIVE);
      if (change.to() == Verdict.LEFT) {
        left.add(change.id());
      } else if (!isOfSuspicion) {
        left.remove(change.id());
      } else if (left.contains(change.id())) {
        all.remove();
      }
    }
  }

  private void publishVerdicts(long nowNanos) {
    if (verdicts.size() > 1) {
      dropSuspicionsBeforeGoodbyes();
    }
    for (VerdictChange change = verdicts.poll(); change != null; change = verdicts.poll()) {
      int row = shard.rowOf(change.id());
      if (change.to() == Verdict.DEAD && change.evidence() != Evidence.REPORTED) {
        precedence.onDeath(change.id(), nowNanos);
      }
      boolean isPartial =
          (row != Shard.NONE && isPartial(row))
              || (change.to().isOver() && mayHaveLostSlots(nowNanos));
      var event =
          new Event(change, row == Shard.NONE ? 0 : shard.spec(row).incarnation(), isPartial);
      if (!change.isHandover()) {
        changed.add(change.id());
        event = isNamedService(row) ? events.put(change.id(), event) : event;
      } else if (row != Shard.NONE && change.to() == Verdict.ALIVE && shard.takeSavedUnknown(row)) {
        saveTimingSoon(change.id());
      }
      if (event != null) {
        actions.publish(event, nowNanos);
      }
    }
  }

  private void saveChanges(long nowNanos) {
    shard.takeWoken(changed);
    if (!mustWithhold(nowNanos)) {
      publishAndSave(nowNanos);
    }
  }

  private void publishAndSave(long nowNanos) {
    publishVerdicts(nowNanos);
    saveRemovals(nowNanos);
    shard.takeUnsaved(changed);
    if (changed.isEmpty() && unsavedDurableReports.isEmpty()) {
      return;
    }
    unsavedDurableReports.forEach((number, id) -> {
      int row = shard.rowOf(id);
      changed.remove(id);
      if (row != Shard.NONE) {
        save(row, number, nowNanos);
      } else {
        // A full shard has dropped the client behind the fence.
        answerDurableReport(number, Status.NOT_NOW);
        changed.add(id);
      }
    });
    unsavedDurableReports.clear();
    for (String id : changed) {
      int row = shard.rowOf(id);
      if (row != Shard.NONE && !id.startsWith(ClientIds.ANONYMOUS_PREFIX)) {
        save(row, 0, nowNanos);
      } else {
        reports.runs.takeJobReports(id);
      }
    }
    changed.clear();
  }

  private void save(int row, long durableReport, long nowNanos) {
    ClientRecord record = record(row, nowNanos);
    List<JobReport> ofJob = reports.runs.takeJobReports(record.spec().id());
    if (shard.jobs().contains(row)) {
      actions.saveJob(record, ofJob, durableReport);
      // It may have been a service until now.
      removeState(row);
      saveRemovals(nowNanos);
      return;
    }
    String id = record.spec().id();
    long version = version(row, nowNanos);
    long failure = Objects.requireNonNullElse(failures.remove(id), 0L);
    if (shard.hasReportedFailure(row)) {
      failure = version;
      failures.put(id, failure);
    }
    actions.save(
        new ServiceState(id, record, version, failure), events.remove(id), durableReport, nowNanos);
  }

  /** A load may push out a death that no alert has seen yet, so that stays on the disks. */
  private void forget(int row) {
    if (isRestoring && shard.verdict(row) == Verdict.DEAD && isNamedService(row)) {
      failures.remove(shard.id(row));
      actions.onNoRoom(shard.id(row));
    } else {
      removeState(row);
    }
  }

  private void removeState(int row) {
    long version = shard.versions().last(row);
    if (version != 0) {
      String id = shard.id(row);
      removals.add(
          new ServiceState(id, null, version, Objects.requireNonNullElse(failures.remove(id), 0L)));
      shard.versions().clear(row);
    }
  }

  private void saveRemovals(long nowNanos) {
    while (!removals.isEmpty()) {
      actions.save(removals.remove(), null, 0, nowNanos);
    }
  }

  long epochMillisAt(long nowNanos) {
    return actions.epochMillisAt(nowNanos);
  }

  /** Sets how often the timing of each service is saved, unless there are very many. */
  public void checkpointEvery(long nanos) {
    checkpointNanos = nanos;
  }

  private void saveTimingSoon(String id) {
    int slot = Slots.slotOf(id);
    timingsDueNanos[slot] = Nanos.earlier(timingsDueNanos[slot], tickNanos);
  }

  /** Saves the timings that are due. Those of a large fleet take turns. */
  private void checkpoint(long nowNanos) {
    shard.takeEarly(this::saveTimingSoon);
    if (shard.takeClockStep()) {
      // The next owner would read their times of day by the new clock.
      Arrays.fill(timingsDueNanos, nowNanos);
    }
    BitSet due = new BitSet();
    long room = 1 + (long) TIMINGS_PER_ROUND * activeSlots.length / shard.size();
    for (int i = 0; i < activeSlots.length && room > 0; i++) {
      turn = turn + 1 < activeSlots.length ? turn + 1 : 0;
      int slot = activeSlots[turn];
      if (nowNanos - timingsDueNanos[slot] >= 0) {
        timingsDueNanos[slot] = nowNanos + checkpointNanos;
        due.set(slot);
        room--;
      }
    }
    if (!due.isEmpty()) {
      shard
          .versions()
          .forEachIn(
              actions.takeDropped(saveTimings(due, nowNanos)), row -> changed.add(shard.id(row)));
    }
  }

  /** Saves the timings of some slots now, and returns those in which this shard has services. */
  public BitSet saveTimings(BitSet which, long nowNanos) {
    Map<Integer, List<ServiceTiming>> timings = new TreeMap<>();
    long clock = actions.clockAt(nowNanos);
    long epochMillis = actions.epochMillisAt(nowNanos);
    shard
        .versions()
        .forEachIn(
            which,
            row -> {
              List<ServiceTiming> ofSlot =
                  timings.computeIfAbsent(Slots.slotOf(shard.id(row)), first -> new ArrayList<>());
              if (!shard.verdict(row).isOver()) {
                ofSlot.add(
                    ServiceTiming.of(
                        shard.record(row, selfId, nowNanos, epochMillis),
                        shard.versions().current(row, clock, nowNanos)));
              }
            });
    Map<Integer, byte[]> encoded = new TreeMap<>();
    timings.forEach(
        (slot, own) -> encoded.put(slot, ServiceTiming.encode(own, epochMillis - clock / 1_000)));
    actions.saveTimings(encoded);
    return timings.keySet().stream().collect(BitSet::new, BitSet::set, BitSet::or);
  }

  /** Returns a client's record, without its last verdict. */
  public ClientRecord record(int row, long nowNanos) {
    long epochMillis = actions.epochMillisAt(nowNanos);
    ClientRecord record = shard.record(row, selfId, nowNanos, epochMillis);
    if (record.verdict() == Verdict.DEAD && shard.jobs().contains(row)) {
      record = record.withLog(actions.payloadOf(record.spec().id()));
    }
    long ageNanos = precedence.durableReportAgeNanos(record.spec().id(), nowNanos);
    if (ageNanos < 0) {
      return record;
    }
    if (record.verdict() == Verdict.ALIVE && !record.spec().isJob()) {
      // A copy of the durable report may still reach the next owner, and must not undo a later
      // beat.
      ageNanos = Math.min(ageNanos, shard.silenceNanos(row, nowNanos));
    }
    return record.with(record.verdict(), null, epochMillis - ageNanos / MILLI);
  }

  /** Returns whether a client is SUSPECT or DEAD although its beats may only be out of reach. */
  public boolean isPartial(int row) {
    Verdict verdict = shard.verdict(row);
    return (verdict == Verdict.SUSPECT || verdict == Verdict.DEAD) && shard.mayBePartitioned(row);
  }

  /** Returns the connection that speaks for a client, on any node, or null. */
  public @Nullable ConnectionDetails connection(int row) {
    return reports.senders.connection(row);
  }

  /** Returns whether this node has loaded a client's slot, and may publish verdicts about it. */
  public boolean speaksFor(String id, long nowNanos) {
    return slots[Slots.slotOf(id)] == SlotState.OWNED && !mayHaveLostSlots(nowNanos);
  }

  /** Returns whether clients may be missing, because records have not been read yet. */
  public boolean isLoading() {
    return isLoading;
  }

  /**
   * Returns how many slots this node owns, in all its shards together. While it loads any, or may
   * lack states, that is {@link #SLOTS_UNSURE}, or 0 if this shard is empty.
   */
  public int loadedSlots() {
    int unsure = shard.size() == 0 ? 0 : SLOTS_UNSURE;
    return isLoading || actions.mayLackStates() ? unsure : activeSlots.length;
  }

  /** Returns how many plain beats came for a foreign slot or found the queue full. */
  public long dropped() {
    return dropped;
  }

  /**
   * Changes the state of some slots, and applies the reports that waited for that.
   *
   * @param hasPeers whether other nodes could take this node's slots
   */
  void setSlots(BitSet which, SlotState state, boolean hasPeers, long nowNanos) {
    if (!hasView) {
      shard.blind().onFirstView(nowNanos);
    }
    hasView = true;
    isShared = hasPeers;
    which.stream()
        .filter(slot -> slots[slot] == SlotState.FOREIGN)
        .forEach(slot -> timingsDueNanos[slot] = nowNanos + checkpointNanos);
    which.stream().forEach(slot -> slots[slot] = state);
    loadSinceNanos = state == SlotState.LOADING && !which.isEmpty() ? nowNanos : loadSinceNanos;
    boolean isIncomplete = Arrays.asList(slots).contains(SlotState.INCOMPLETE);
    isLoading = isIncomplete || Arrays.asList(slots).contains(SlotState.LOADING);
    shard.blind().loading(isLoading, isIncomplete, nowNanos);
    activeSlots =
        IntStream.range(0, Slots.COUNT)
            .filter(slot -> slots[slot] == SlotState.OWNED || slots[slot] == SlotState.INCOMPLETE)
            .toArray();
    for (int left = queued.size(); left > 0; left--) {
      onDelivery(queued.remove(), nowNanos);
    }
  }

  /** Saves the timings of lost slots, and drops their clients without an event. */
  void release(BitSet lost, long nowNanos) {
    // The next owner may have a later state without these checks, as after a partition. This comes
    // before the last save, so that it does not list them again.
    shard.checks().flush(id -> isIn(lost, id));
    shard.checks().takeUnsaved(changed);
    saveChanges(nowNanos);
    // What is left waits behind the fence. The next owner may have heard more meanwhile.
    verdicts.removeIf(change -> isIn(lost, change.id()));
    for (var durableReport : List.copyOf(unsavedDurableReports.entrySet())) {
      if (isIn(lost, durableReport.getValue())) {
        unsavedDurableReports.remove(durableReport.getKey());
        precedence.forget(durableReport.getValue());
        answerDurableReport(durableReport.getKey(), Status.NOT_NOW);
      }
    }
    if (!isFenced(nowNanos)) {
      saveTimings(lost, nowNanos);
      if (isImpaired && shard.blind().wasInMinorityAfter(nowNanos - Report.AGE_NANOS_MAX)) {
        shard.versions().forEachIn(lost, row -> saveLastBeat(row, nowNanos));
      }
    }
    shard.forEachRow(row -> {
      if (isIn(lost, shard.id(row))) {
        if (!reports.runs.takeJobReports(shard.id(row)).isEmpty()) {
          // These runs are lost. If the slot comes back, their repeats must count.
          precedence.forget(shard.id(row));
        }
        shard.drop(row);
      }
    });
    failures.keySet().removeIf(id -> isIn(lost, id));
    setSlots(lost, SlotState.FOREIGN, isShared, nowNanos);
  }

  /**
   * A minority loses its view store when it rejoins, and the timings with it. But its beats may
   * refute a goodbye or an announced silence that the majority has, if they are clearly later.
   */
  private void saveLastBeat(int row, long nowNanos) {
    if (shard.verdict(row) == Verdict.ALIVE) {
      long clock = ServiceState.clockOf(version(row, nowNanos)) - SKEW_MICROS;
      long version = ServiceState.version(clock, Verdict.ALIVE);
      actions.save(
          new ServiceState(shard.id(row), record(row, nowNanos), version, 0), null, 0, nowNanos);
    }
  }

  private static boolean isIn(BitSet slots, String id) {
    return slots.get(Slots.slotOf(id)) && !id.startsWith(ClientIds.ANONYMOUS_PREFIX);
  }

  private boolean isRetiredJob(int row) {
    return row != Shard.NONE && shard.jobs().contains(row) && shard.verdict(row) == Verdict.LEFT;
  }

  /**
   * Registers a job as the facts have it, in place of its present state. That is no event: the node
   * that changed the facts has published one.
   *
   * @param returnNanos gives the time that the job's next report needs to reach this node
   */
  void loadJob(String id, ToLongFunction<ClientRecord> returnNanos, long nowNanos) {
    if (slots[Slots.slotOf(id)] == SlotState.FOREIGN) {
      return;
    } else if (reports.runs.hasJobReports(id)) {
      // The fence holds back a run that is later than anything that the facts have. What this
      // node has concluded from silence before that run, the other one has judged by itself.
      verdicts.removeIf(it -> it.id().equals(id) && it.evidence() == Evidence.SILENCE);
      jobsToLoad.add(id);
      return;
    }
    ClientRecord record = actions.takeJob(id, scheduled.get(id));
    int row = shard.rowOf(id);
    boolean isJob = row != Shard.NONE && shard.jobs().contains(row);
    if (record == null && isJob && scheduled.containsKey(id)) {
      jobsWithoutRecord.add(id);
    } else if (record == null && isJob && !isRetiredJob(row)) {
      shard.onGoodbye(row, "it was forgotten while this node was away", nowNanos);
      saveChanges(nowNanos);
    } else if (record != null && (row == Shard.NONE || isJob || record.verdict() != Verdict.LEFT)) {
      if (row != Shard.NONE) {
        removeState(row);
        drop(row);
      }
      actions.endedRuns(id).forEach((run, age) -> precedence.onRunEnded(id, run, nowNanos - age));
      long stepMillis = actions.clockStepMillis(id);
      row = restore(record, stepMillis, returnNanos, nowNanos);
      if (row != Shard.NONE) {
        restorePrecedence(record, stepMillis, nowNanos);
        if (stepMillis != 0) {
          shard.onClockStep(row, stepMillis);
        }
      } else if (record.verdict() == Verdict.DEAD) {
        actions.onJobEvicted(id);
      }
      saveChanges(nowNanos);
    }
  }

  /** As above, for a job that another node has changed while this one owned it. */
  void reloadJob(String id, long nowNanos) {
    loadJob(id, record -> shard.blind().failoverNanos(Long.MAX_VALUE), nowNanos);
  }

  /**
   * Registers a service as the disks have it, unless this owner knows a later version. That is no
   * event either.
   *
   * @param returnNanos gives the time that the service needs to reach this node
   */
  void loadService(
      ServiceState state,
      @Nullable ServiceTiming timing,
      ToLongFunction<ClientRecord> returnNanos,
      long nowNanos) {
    String id = state.id();
    ClientRecord record = state.record();
    int row = shard.rowOf(id);
    if (slots[Slots.slotOf(id)] == SlotState.FOREIGN || (record == null && !isNamedService(row))) {
      return;
    } else if (row != Shard.NONE && shard.jobs().contains(row) && !isRetiredJob(row)) {
      removals.add(new ServiceState(id, null, state.version(), state.failure()));
    } else if (!isNamedService(row) || replaces(state, row, nowNanos)) {
      drop(row);
      if (record != null) {
        restoreService(record, state.version(), timing, returnNanos, nowNanos);
      }
    }
    if (state.failure() != 0 && isNamedService(shard.rowOf(id))) {
      failures.put(id, state.failure());
    }
    saveChanges(nowNanos);
  }

  /**
   * Compares a stored state with the shard's. If only beats refute it, or it lacks failed checks,
   * the disks must learn that.
   */
  private boolean replaces(ServiceState state, int row, long nowNanos) {
    ClientRecord stored = state.record();
    long lead = state.version() - version(row, nowNanos);
    if (lead > 0 && stored != null && isDeadEvenSo(row, stored, state.version(), nowNanos)) {
      shard.versions().onReport(row, ServiceState.clockOf(state.version()));
      changed.add(state.id());
      return false;
    } else if (lead > 0
        && stored != null
        && !stored.isOver()
        && reports.connections.isEndOfSameIncarnation(row, stored.spec(), nowNanos)
        && (shard.verdict(row) == Verdict.LEFT || mayFollow(row, stored, nowNanos))) {
      // This node may have started with a clock that is behind. A goodbye comes after all beats of
      // its incarnation, but a service can go on after a failure.
      shard.versions().onReport(row, actions.clockAt(nowNanos));
      changed.add(state.id());
      return false;
    } else if (lead >= 0) {
      return lead > 0 || stored == null;
    }
    ClientRecord own = record(row, nowNanos);
    if (stored != null
        && !own.isOver()
        && (isEndOf(stored, own.spec().session(), own.sequence())
            || isGoodbyeAfter(stored, own)
            || (stored.verdict() == Verdict.DEAD && shard.isPastDeadline(row, nowNanos)))) {
      // As in isDeadEvenSo, but the later beat is this owner's.
      return true;
    } else if (stored == null
        || !stored.spec().equals(own.spec())
        || stored.quietUntilEpochMillis() != 0
        || !stored.unflushedMillis().containsAll(own.unflushedMillis())
        || !(stored.isPublishedAlive() && own.isPublishedAlive())) {
      changed.add(state.id());
    }
    return false;
  }

  /** Whether a failure may be later than a record's beat, although its version is lower. */
  private boolean mayFollow(int row, ClientRecord stored, long nowNanos) {
    long failedNanos = nowNanos - precedence.durableReportAgeNanos(shard.id(row), nowNanos);
    // Until it has caught up, a node may not have compared its clocks with any other.
    return shard.blind().hasAfter(BlindCause.CATCHING_UP, failedNanos)
        || stored.lastSeenEpochMillis() <= epochMillisAt(failedNanos);
  }

  /** A later beat refutes no death by silence if its own deadline has passed too. */
  private boolean isDeadEvenSo(int row, ClientRecord stored, long version, long nowNanos) {
    long ageNanos = 1_000 * (actions.clockAt(nowNanos) - ServiceState.clockOf(version));
    return shard.verdict(row) == Verdict.DEAD
        && !shard.hasReportedFailure(row)
        && !stored.isOver()
        && stored.quietUntilEpochMillis() == 0
        && stored.spec().equals(shard.spec(row))
        && shard.isPastDeadline(
            row, nowNanos - shard.snapshot(row, nowNanos).silenceNanos() + ageNanos);
  }

  /** Whether a record shows a goodbye or a failure that was sent after a datagram. */
  private static boolean isEndOf(ClientRecord record, int session, int sequence) {
    return record.isOver()
        && session != 0
        && session == record.spec().session()
        && sequence != 0
        && sequence <= record.sequence();
  }

  /** A stall dates a goodbye early, but an incarnation ends after its beats. */
  private static boolean isGoodbyeAfter(ClientRecord record, ClientRecord running) {
    return record.verdict() == Verdict.LEFT
        && record.spec().incarnation() != 0
        && record.spec().incarnation() == running.spec().incarnation()
        && running.lastSeenEpochMillis() <= record.statedEpochMillis();
  }

  private void restoreService(
      ClientRecord record,
      long version,
      @Nullable ServiceTiming timing,
      ToLongFunction<ClientRecord> returnNanos,
      long nowNanos) {
    ServiceTiming latest = null;
    if (!record.isOver() && (timing != null || record.quietUntilEpochMillis() != 0)) {
      ServiceTiming own = ServiceTiming.of(record, version);
      latest =
          ServiceTiming.merge(own, Objects.requireNonNullElse(timing, own))
              .afterClockStep(actions.epochMillisAt(nowNanos) - actions.clockAt(nowNanos) / 1_000);
    }
    ClientRecord timed = latest == null ? record : latest.applyTo(record);
    long clock = ServiceState.clockOf(latest == null ? version : latest.version());
    long stepMillis = stepBackMillis(timed, clock, nowNanos);
    // A jump of the logical clock must not shorten an announced silence or a retention.
    boolean isBeating = !timed.isOver() && timed.quietUntilEpochMillis() == 0;
    int row = restore(timed, isBeating ? stepMillis : 0, returnNanos, nowNanos);
    if (row == Shard.NONE) {
      if (record.verdict() != Verdict.LEFT) {
        actions.onNoRoom(record.spec().id());
      }
      return;
    }
    restorePrecedence(timed, stepMillis, nowNanos);
    shard
        .versions()
        .set(row, latest == null ? version : ServiceState.version(clock, record.verdict()));
    if (timing != null
        && record.verdict() == Verdict.LEFT
        && ServiceState.clockOf(timing.version() - version) > SKEW_MICROS
        && !isEndOf(record, timing.session(), timing.sequence())
        // A stall dates a goodbye early, but an incarnation ends after its beats.
        && (record.spec().incarnation() == 0
            || timing.lastSeenEpochMillis() > record.statedEpochMillis())) {
      // It has come back at a node that knew of no goodbye, so its death must not go unnoticed.
      shard.onLateBeat(row, -1, 0, nowNanos);
      shard.versions().onReport(row, ServiceState.clockOf(timing.version()) - SKEW_MICROS);
    }
  }

  /**
   * If a saved report or death lies in the future, the wall clock has stepped back. Returns that
   * negative step, or 0. It is measured by the logical clock of the last report, which may jump.
   */
  private long stepBackMillis(ClientRecord record, long reportClock, long nowNanos) {
    long nowMillis = actions.epochMillisAt(nowNanos);
    // A running service may have beaten long after its last durable report, by another clock.
    long statedMillis = record.isOver() ? record.statedEpochMillis() : 0;
    long reportMillis = Math.max(record.lastSeenEpochMillis(), statedMillis);
    LastVerdict last = record.last();
    long endMillis = last != null && record.isOver() ? last.atEpochMillis() : 0;
    long ageMillis = Math.max(0, actions.clockAt(nowNanos) - reportClock) / 1_000;
    return Math.max(reportMillis, endMillis) - nowMillis > MajorityWallClock.APART_MILLIS_MAX
        ? Math.min(0, nowMillis - ageMillis - reportMillis)
        : 0;
  }

  private void drop(int row) {
    if (row != Shard.NONE) {
      String id = shard.id(row);
      verdicts.removeIf(change -> change.id().equals(id));
      failures.remove(id);
      shard.drop(row);
    }
  }

  /**
   * Registers a client, and returns its row unless the shard is full.
   *
   * @param stepMillis how far the record's clock is behind the time of day
   */
  private int restore(
      ClientRecord record,
      long stepMillis,
      ToLongFunction<ClientRecord> returnNanos,
      long nowNanos) {
    long epochMillis = actions.epochMillisAt(nowNanos) - stepMillis;
    isRestoring = true;
    // Round down, so that no job ends early.
    int row = shard.restore(record, returnNanos.applyAsLong(record), nowNanos, epochMillis - 1);
    isRestoring = false;
    if (row != Shard.NONE) {
      actions.onRestored(record);
    }
    return row;
  }

  /** Notes a record's last durable report or death, so that no older report can undo it. */
  private void restorePrecedence(ClientRecord record, long stepMillis, long nowNanos) {
    long epochMillis = actions.epochMillisAt(nowNanos) - stepMillis;
    LastVerdict last = record.last();
    // The step fits a running service's last beat. Another clock may have dated its durable report.
    boolean isMisdated =
        !record.isOver()
            && !record.spec().isJob()
            && record.statedEpochMillis() - epochMillis > MajorityWallClock.APART_MILLIS_MAX;
    long statedMillis = isMisdated ? record.lastSeenEpochMillis() : record.statedEpochMillis();
    long statedNanos = ClientRecord.nanosSince(statedMillis, epochMillis);
    long decidedNanos =
        ClientRecord.nanosSince(last == null ? 0 : last.atEpochMillis(), epochMillis);
    if (statedNanos < Report.AGE_NANOS_MAX) {
      precedence.onRestored(record.spec().id(), nowNanos - statedNanos);
    } else if (record.verdict() == Verdict.DEAD && decidedNanos < Report.AGE_NANOS_MAX) {
      precedence.onDeath(record.spec().id(), nowNanos - decidedNanos);
    }
  }
}
