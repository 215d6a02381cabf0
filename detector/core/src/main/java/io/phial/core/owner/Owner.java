package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.limits.SharedCapacity;
import io.phial.core.placement.Slots;
import io.phial.core.report.Caller;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.Evidence;
import io.phial.core.saved.PastVerdict;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.shard.VerdictSink;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.Tickets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Judges the clients of one shard, in the slots that this node owns. It applies their reports,
 * publishes and saves their verdicts, and confirms their statements. Not thread-safe.
 */
/*
 * Why a confirmed statement survives the failure of any one node: it is confirmed only when the
 * store has it, and only while this node owns the slot. A node that gives a slot away saves before
 * the next owner reads (see Takeover). A node that loses its slots unawares must have stalled or
 * been cut off, and then it confirms nothing until gossip has told it where it stands.
 *
 * A job's report needs none of that. It is confirmed when disks have it, and counts wherever and
 * whenever those meet the job's owner.
 */
public final class Owner {

  /**
   * A node that stalls this long may have been declared dead. It then waits as long to find out.
   */
  private static final long FENCE_NANOS = 2 * SECOND;

  private static final int QUEUED_MAX = 1 << 16;
  private static final int BEATS_PER_BATCH = Long.SIZE;
  private static final byte[] NO_PAYLOAD = {};
  private static final Reply NOT_STORED =
      new Reply.Refused(Reply.Refused.Cause.UNDELIVERED, "no disk has stored this report", 1_000);

  /** What an owner asks its node to do. No method may call the owner. */
  public interface Actions {
    /** Sends an answer or a notice to an access node, which may be this one. */
    void send(String node, Message message);

    /**
     * Publishes a verdict.
     *
     * @param isPartial whether a node that is out of reach may know better
     */
    void publish(VerdictChange change, long incarnation, boolean isPartial, long nowNanos);

    /**
     * Queues a service's record for the store.
     *
     * @param statement if not 0, write it first and then call {@link #onSaved} with this number
     */
    void save(ClientRecord record, long statement);

    /**
     * Saves a job as a fact.
     *
     * @param reports those since its last save
     * @param statement if not 0, call {@link #onJobSaved} with this number when the outcome is
     *     known
     */
    void saveJob(ClientRecord record, List<JobReport> reports, long statement);

    /** Returns what the facts say about a job, or null if they know of none. */
    @Nullable ClientRecord takeJob(String id);

    /** Calls {@link Shard#register} within the quotas, or returns why not. */
    Reply.@Nullable Refused register(
        ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos);

    /** Runs a step that may list a client, or returns which quota forbids that. */
    default Reply.@Nullable Refused withinQuotas(
        ClientSpec spec, Caller caller, boolean mayBeKnown, Runnable list, long nowNanos) {
      list.run();
      return null;
    }

    /** Returns the secret from which the tickets of datagrams are derived. */
    SessionMasterSecret secret();

    /** Returns the time of day that belongs to an instant. */
    long epochMillisAt(long nowNanos);

    /** Returns why a new client without a connection or a session must wait, or null. */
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

    /** The agent of a listed client has reported a failed check. It repeats the report. */
    default void onFailedCheck(String id, long nowNanos) {}

    /** A client has announced a silence. */
    default void onQuiet(String id) {}

    /** A full shard has dropped a DEAD job before its time. */
    default void onJobEvicted(String id) {}

    /**
     * A record was read, and its client is listed.
     *
     * @param wasListed false if all that this node still remembers of the client is out of date
     */
    default void onRestored(ClientRecord record, boolean wasListed) {}
  }

  /** What this node may do with the reports of a slot. */
  enum SlotState {
    /** Another node owns it. */
    FOREIGN,
    /** Its records are on their way. Reports wait for them, in order. */
    LOADING,
    /** The store is away or has more records. Reports are applied, but a client may be missing. */
    INCOMPLETE,
    /** All its clients are listed. */
    OWNED
  }

  private final String selfId;
  private final Actions actions;
  private final Shard shard;
  private final ReportHandler reports;
  private final Precedence precedence = new Precedence();
  private final Confirmations confirmations = new Confirmations(this::answer);
  private final SlotState[] slots = new SlotState[Slots.COUNT];
  private final long[] checkpointNanos = new long[Slots.COUNT];
  private final ArrayDeque<Delivery> queued = new ArrayDeque<>();
  private final ArrayDeque<VerdictChange> verdicts = new ArrayDeque<>();
  private final Set<String> changed = new LinkedHashSet<>();
  private final Set<String> jobsToLoad = new LinkedHashSet<>();

  /** The clients of the statements that are not yet queued for the store, by number. */
  private final Map<Long, String> unsavedStatements = new LinkedHashMap<>();

  /** The reports of jobs that wait for the disks, by number. These numbers are negative. */
  private final Map<Long, JobStatement> jobStatements = new HashMap<>();

  private record JobStatement(Delivery delivery, Reply reply) {}

  private final int[] batchRows = new int[BEATS_PER_BATCH];
  private final int[] batchSessions = new int[BEATS_PER_BATCH];
  private final int[] batchSequences = new int[BEATS_PER_BATCH];

  /** Since when this owner has missed each expected client. */
  private final Map<String, Long> missingSinceNanos = new HashMap<>();

  /** Since when this node has known each expectation, whoever owned its slot. */
  private final Map<String, Long> expectedSinceNanos = new HashMap<>();

  private Set<String> expected = Set.of();
  private Map<String, Schedule> scheduled = Map.of();
  private boolean isShared;
  private boolean isLoading = true;
  private boolean isImpaired;
  private boolean isViewOutdated;
  private long tickNanos;
  private long fencedUntilNanos;
  private long dropped;
  private long lastJobStatement;
  private int loadedSlots;

  /** Creates an owner without slots. */
  public Owner(
      String selfId,
      ShardOptions options,
      SharedCapacity capacity,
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
        };
    this.shard = new Shard(options, capacity, sink, nowNanos);
    shard.timeOfDay(actions::epochMillisAt);
    this.reports =
        new ReportHandler(shard, options.allProfiles(), random, precedence, changed, actions);

    this.tickNanos = nowNanos;
    this.fencedUntilNanos = nowNanos;
    Arrays.fill(slots, SlotState.FOREIGN);
    Arrays.fill(checkpointNanos, nowNanos);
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
    }
    SlotState state = report.from().isAnonymous() ? SlotState.OWNED : slots[report.slot()];
    if (state == SlotState.LOADING && queued.size() < QUEUED_MAX) {
      queued.add(delivery);
    } else if (state == SlotState.LOADING
        || state == SlotState.FOREIGN
        || (delivery.request() != 0
            && (confirmations.isFull() || jobStatements.size() >= QUEUED_MAX))
        || mayGetLost(report, nowNanos)) {
      dropped += delivery.request() == 0 ? 1 : 0;
      answer(delivery, Status.NOT_NOW);
    } else {
      apply(delivery, state == SlotState.INCOMPLETE, nowNanos);
    }
  }

  /**
   * Whether a report starts a run that only this node would know until the fence ends. If the node
   * pauses again before that, the next owner misses the run. A statement waits for the store
   * anyway.
   */
  private boolean mayGetLost(Report report, long nowNanos) {
    boolean isFirstBeat =
        report instanceof Report.Open open
            ? !open.from().isAnonymous()
            : report instanceof Report.Declaring && !report.isKept();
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
    Reply reply = reports.apply(delivery, row, mayBeKnown, nowNanos);
    if (!mustWithhold(nowNanos)) {
      publishVerdicts(nowNanos);
    }
    // The next owner must not go on excusing a client that has ended its silence.
    boolean hasWoken = shard.takeWoken(changed);
    // A job that has just lost its schedule is LEFT already, but perhaps on no disk yet.
    boolean isDone = reply instanceof Reply.Applied || (isRetirement(report) && isRetiredJob(row));
    boolean mayNeedStore = delivery.request() != 0 && isDone && !report.from().isAnonymous();
    row = mayNeedStore ? reports.rowOf(report.from()) : Shard.NONE;
    if (row != Shard.NONE && shard.jobs().contains(row)) {
      jobStatements.put(--lastJobStatement, new JobStatement(delivery, reply));
      unsavedStatements.put(lastJobStatement, shard.id(row));
    } else if (row != Shard.NONE && (isStatement(report) || hasWoken)) {
      shard.takeUnsaved(changed);
      unsavedStatements.put(confirmations.add(delivery, reply, nowNanos), shard.id(row));
      saveChanges(nowNanos);
      confirm(nowNanos);
    } else {
      answer(delivery, reply);
    }
    saveChanges(nowNanos);
  }

  static boolean isRetirement(Report report) {
    return report instanceof Report.Goodbye goodbye && goodbye.isRetirement();
  }

  /** Whether a report is a statement whoever sends it. Any report of a job is one too. */
  static boolean isStatement(Report report) {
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
    if (!reports.isHeldBy(row, selfId, connection) || shard.verdict(row) != Verdict.ALIVE) {
      onDelivery(localBeat(new Sender.Connected(id, connection), nowNanos), nowNanos);
      return;
    }
    reports.countBeatOfHolder(row, nowNanos);
    Reply reply = reports.afterBeat(row);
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
            ticket == Tickets.NONE || batchRows[i] == Shard.NONE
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
        Reply reply = reports.afterDatagram(batchRows[i], batchSessions[i], batchSequences[i]);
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
   */
  public void onTick(long lagNanos, long nowNanos) {
    onTick(lagNanos, nowNanos, () -> true);
  }

  /** As {@link #onTick(long, long)}, but defers the remaining verdicts once the time is up. */
  public void onTick(long lagNanos, long nowNanos, BooleanSupplier hasTime) {
    if (nowNanos - tickNanos > FENCE_NANOS) {
      fencedUntilNanos = nowNanos + FENCE_NANOS;
      confirmations.onStall(fencedUntilNanos);
      if (isShared) {
        shard.blind().onStall(nowNanos, fencedUntilNanos, nowNanos);
      }
    }
    tickNanos = nowNanos;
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
    confirm(nowNanos);
  }

  /** Sets whether gossip distrusts this node. It is then blind, and confirms nothing. */
  public void impaired(boolean value, long nowNanos) {
    isImpaired = value;
    shard.blind().impaired(value, nowNanos);
  }

  /**
   * Sets the clients that must exist, and declares DEAD those that have not come. Call it about
   * once a second. Blind time lengthens the wait for a client. It starts again when the slot moves.
   *
   * @param ids valid ids that belong to this shard, whichever node owns them; immutable
   * @param schedules for those of the ids that are jobs, each with an interval or a cron
   *     expression; immutable. They replace what the jobs declare. A job that has never run is
   *     UNKNOWN until its first run is overdue. One that loses its schedule is LEFT, unless it is
   *     DEAD.
   */
  public void expect(
      Set<String> ids, Map<String, Schedule> schedules, long waitNanos, long nowNanos) {
    // The record of a DEAD or LEFT client expires only while the client is not expected.
    ids.stream().filter(id -> !expected.contains(id)).forEach(changed::add);
    expected.stream().filter(id -> !ids.contains(id)).forEach(changed::add);
    expected = ids;
    shard.keepListed(ids);
    missingSinceNanos.keySet().retainAll(ids);
    expectedSinceNanos.keySet().retainAll(ids);
    ids.forEach(id -> expectedSinceNanos.putIfAbsent(id, nowNanos));
    shard.schedules(schedules);
    for (String id : scheduled.keySet()) {
      int row = schedules.containsKey(id) ? Shard.NONE : shard.rowOf(id);
      if (row != Shard.NONE && !shard.verdict(row).isOver()) {
        shard.onGoodbye(row, "its schedule is no longer expected", nowNanos);
      }
    }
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
        expectedSinceNanos.put(id, nowNanos);
        actions.withinQuotas(
            ClientSpec.of(id),
            Caller.UNKNOWN,
            false,
            () -> shard.onMissing(id, nowNanos),
            nowNanos);
      }
    }
    // A wait starts again with each owner, but the minute until people are told does not.
    List<Long> awaitedSinceNanos =
        missingSinceNanos.keySet().stream().map(expectedSinceNanos::get).toList();
    shard.blind().onWaits(awaitedSinceNanos, waitNanos, nowNanos);
    saveChanges(nowNanos);
  }

  private boolean isMissing(String id, long waitNanos, long nowNanos) {
    long sinceNanos = missingSinceNanos.computeIfAbsent(id, absent -> nowNanos);
    // Until the next tick, a stall that has just ended is not among the blind periods.
    return nowNanos - sinceNanos >= waitNanos
        && nowNanos - tickNanos < FENCE_NANOS
        && !shard.isSettling()
        && nowNanos - shard.blind().endOfWaitNanos(sinceNanos, waitNanos) >= 0;
  }

  /** Lists a job at once, so that its record keeps the time from which its first run is due. */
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
   * Lists an expected client as missing without an event, because its last owner has published a
   * DEAD.
   */
  void restoreMissing(String id, long nowNanos) {
    if (shard.rowOf(id) == Shard.NONE
        && expected.contains(id)
        && !scheduled.containsKey(id)
        && slots[Slots.slotOf(id)] != SlotState.FOREIGN) {
      shard.onMissing(id, nowNanos);
      verdicts.removeIf(change -> change.id().equals(id));
      changed.add(id);
    }
  }

  /** The store has the record that was saved with this number. */
  public void onSaved(long statement, long nowNanos) {
    confirmations.onSaved(statement, nowNanos);
    confirm(nowNanos);
  }

  /** Answers the report of a job that was saved with this number. */
  public void onJobSaved(long statement, boolean isKept) {
    answerJob(statement, isKept ? null : NOT_STORED);
  }

  private void answerJob(long statement, @Nullable Reply instead) {
    JobStatement waiting = jobStatements.remove(statement);
    if (waiting != null) {
      answer(waiting.delivery, instead == null ? waiting.reply : instead);
    }
  }

  private void confirm(long nowNanos) {
    if (!isViewOutdated && !mayHaveLostSlots(nowNanos)) {
      confirmations.confirm(nowNanos);
    }
  }

  /** Sets whether a new owner waits for this node. It may stop waiting and read at any time. */
  void viewOutdated(boolean value) {
    isViewOutdated = value;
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
    reports.onAccessNodeLost(node, nowNanos);
    saveChanges(nowNanos);
  }

  private void publishVerdicts(long nowNanos) {
    for (VerdictChange change = verdicts.poll(); change != null; change = verdicts.poll()) {
      int row = shard.rowOf(change.id());
      if (change.to() == Verdict.DEAD && change.evidence() != Evidence.REPORTED) {
        precedence.onDeath(change.id(), nowNanos);
      }
      boolean isPartial =
          (row != Shard.NONE && isPartial(row))
              || (change.to().isOver() && mayHaveLostSlots(nowNanos));
      actions.publish(
          change, row == Shard.NONE ? 0 : shard.spec(row).incarnation(), isPartial, nowNanos);
      // After a takeover, a healthy client's record already holds all that the next owner needs.
      boolean isRecordStale =
          row != Shard.NONE && change.from() == Verdict.UNKNOWN && shard.takeSavedUnknown(row);
      if (!change.isHandover() || isRecordStale) {
        changed.add(change.id());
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
    shard.takeUnsaved(changed);
    if (changed.isEmpty() && unsavedStatements.isEmpty()) {
      return;
    }
    unsavedStatements.forEach(
        (number, id) -> {
          int row = shard.rowOf(id);
          changed.remove(id);
          if (row != Shard.NONE && shard.jobs().contains(row) == (number < 0)) {
            save(row, number, nowNanos);
          } else {
            // Behind the fence, the client has moved or has changed its kind since.
            answerJob(number, Status.NOT_NOW);
            changed.add(id);
          }
        });
    unsavedStatements.clear();
    for (String id : changed) {
      int row = shard.rowOf(id);
      if (row != Shard.NONE && !id.startsWith(ClientIds.ANONYMOUS_PREFIX)) {
        save(row, 0, nowNanos);
      } else {
        reports.takeJobReports(id);
      }
    }
    changed.clear();
  }

  private void save(int row, long statement, long nowNanos) {
    ClientRecord record = record(row, nowNanos);
    List<JobReport> ofJob = reports.takeJobReports(record.spec().id());
    if (shard.jobs().contains(row)) {
      actions.saveJob(record, ofJob, statement);
    } else {
      actions.save(record, statement);
    }
  }

  long epochMillisAt(long nowNanos) {
    return actions.epochMillisAt(nowNanos);
  }

  /**
   * Visits the living services in some slots whose records are out of date: they have beaten since
   * the last checkpoint, or have missed a beat. Every other change is saved when it happens.
   *
   * @param isRepair true to visit all of them, and to save the DEAD and LEFT ones again
   */
  public void checkpoint(BitSet which, boolean isRepair, long nowNanos, IntConsumer visitor) {
    // Behind the fence, a record would be ahead of its event.
    boolean isFenced = isFenced(nowNanos);
    shard.forEachRow(
        row -> {
          int session = shard.sessionOf(row);
          int slot = session == 0 ? Slots.slotOf(shard.id(row)) : Slots.slotOfSession(session);
          if (!which.get(slot) || shard.jobs().contains(row)) {
            return;
          } else if (shard.verdict(row).isOver()) {
            if (isRepair) {
              changed.add(shard.id(row));
            }
          } else if (!isFenced
              && !shard.id(row).startsWith(ClientIds.ANONYMOUS_PREFIX)
              && (isRepair
                  || shard.isOverdue(row, nowNanos)
                  || shard.hasBeatenSince(row, checkpointNanos[slot], nowNanos))) {
            visitor.accept(row);
          }
        });
    if (!isFenced) {
      which.stream().forEach(slot -> checkpointNanos[slot] = nowNanos);
    }
  }

  /** Returns a client's record, without its last verdict. */
  public ClientRecord record(int row, long nowNanos) {
    long epochMillis = actions.epochMillisAt(nowNanos);
    ClientRecord record = shard.record(row, selfId, nowNanos, epochMillis);
    if (record.verdict() == Verdict.DEAD && shard.jobs().contains(row)) {
      record = record.withLog(actions.payloadOf(record.spec().id()));
    }
    long ageNanos = precedence.statementAgeNanos(record.spec().id(), nowNanos);
    if (ageNanos < 0) {
      return record;
    }
    if (record.verdict() == Verdict.ALIVE) {
      // A copy of the statement may still reach the next owner, and must not undo a later beat.
      ageNanos = Math.min(ageNanos, shard.silenceNanos(row, nowNanos));
    }
    return record.with(record.verdict(), null, epochMillis - ageNanos / MILLI);
  }

  /** Returns whether a client is SUSPECT or DEAD although its beats may only be out of reach. */
  public boolean isPartial(int row) {
    Verdict verdict = shard.verdict(row);
    return (verdict == Verdict.SUSPECT || verdict == Verdict.DEAD) && shard.isOutOfSight(row);
  }

  /** Returns the connection that speaks for a client, on any node, or null. */
  public @Nullable ConnectionDetails connection(int row) {
    return reports.connection(row);
  }

  /** Returns whether this node has loaded a client's slot, and may publish verdicts about it. */
  public boolean speaksFor(String id, long nowNanos) {
    return slots[Slots.slotOf(id)] == SlotState.OWNED && !mayHaveLostSlots(nowNanos);
  }

  /** Returns whether clients may be missing, because records have not been read yet. */
  public boolean isLoading() {
    return isLoading;
  }

  /** Returns how many slots this node owns, in all its shards together, or 0 while it loads any. */
  public int loadedSlots() {
    return isLoading ? 0 : loadedSlots;
  }

  /** Returns whether statements are confirmed without the store, because it does not answer. */
  public boolean isStoreAway() {
    return confirmations.isStoreAway();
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
    isShared = hasPeers;
    which.stream().forEach(slot -> slots[slot] = state);
    isLoading =
        Arrays.stream(slots)
            .anyMatch(any -> any == SlotState.LOADING || any == SlotState.INCOMPLETE);
    shard.blind().loading(isLoading, nowNanos);
    loadedSlots = (int) Arrays.stream(slots).filter(SlotState.OWNED::equals).count();
    for (int left = queued.size(); left > 0; left--) {
      onDelivery(queued.remove(), nowNanos);
    }
  }

  /**
   * Drops the clients of lost slots without an event.
   *
   * @param isPlanned true if the next owner will wait for this node's records
   */
  void release(BitSet lost, boolean isPlanned, long nowNanos) {
    confirmations.giveBack(lost::get);
    // Behind the fence, events wait. The next owner would not see them, and publish them again.
    if (isPlanned && !isFenced(nowNanos)) {
      publishAndSave(nowNanos);
    } else {
      verdicts.removeIf(change -> isIn(lost, change.id()));
    }
    shard.forEachRow(
        row -> {
          if (!isIn(lost, shard.id(row))) {
            return;
          }
          // Failed checks keep a DEAD client listed for longer than its record is stored.
          if (isPlanned && (shard.isOverdue(row, nowNanos) || shard.isDeadAndChecked(row))) {
            save(row, 0, nowNanos);
          }
          if (!reports.takeJobReports(shard.id(row)).isEmpty()) {
            // These runs are lost. If the slot comes back, their repeats are news.
            precedence.forget(shard.id(row));
          }
          shard.drop(row);
        });
    setSlots(lost, SlotState.FOREIGN, isShared, nowNanos);
  }

  private static boolean isIn(BitSet slots, String id) {
    return slots.get(Slots.slotOf(id)) && !id.startsWith(ClientIds.ANONYMOUS_PREFIX);
  }

  private boolean isRetiredJob(int row) {
    return row != Shard.NONE && shard.jobs().contains(row) && shard.verdict(row) == Verdict.LEFT;
  }

  /**
   * Lists a job as the facts have it, in place of what is listed. That is no event: the node that
   * changed the facts has published one.
   *
   * @param returnNanos gives the time that the job's next report needs to reach this node
   */
  void loadJob(String id, ToLongFunction<ClientRecord> returnNanos, long nowNanos) {
    if (slots[Slots.slotOf(id)] == SlotState.FOREIGN) {
      return;
    } else if (reports.hasJobReports(id)) {
      // The fence holds back a run that is later than anything that the facts have.
      jobsToLoad.add(id);
      return;
    }
    ClientRecord record = actions.takeJob(id);
    int row = shard.rowOf(id);
    boolean isJob = row != Shard.NONE && shard.jobs().contains(row);
    if (record == null && isJob && !isRetiredJob(row) && !scheduled.containsKey(id)) {
      shard.onGoodbye(row, "it was retired while this node was away", nowNanos);
      saveChanges(nowNanos);
    } else if (record != null && (row == Shard.NONE || isJob || record.verdict() != Verdict.LEFT)) {
      if (row != Shard.NONE) {
        verdicts.removeIf(change -> change.id().equals(id));
        shard.drop(row);
      }
      restore(record, null, returnNanos.applyAsLong(record), nowNanos);
    }
  }

  /** As above, for a job that another node has changed while this one owned it. */
  void reloadJob(String id, long nowNanos) {
    loadJob(id, record -> shard.blind().failoverNanos(Long.MAX_VALUE), nowNanos);
  }

  /**
   * Lists a client from its record, unless it is listed already.
   *
   * @param published the client's last verdict in the history, if the record has a newer one
   * @param returnNanos the time that the client needs to reach this node
   */
  void restore(ClientRecord record, @Nullable Verdict published, long returnNanos, long nowNanos) {
    ClientSpec spec = record.spec();
    int known = shard.rowOf(spec.id());
    // The broker may have taken the id before the node with this record on its disk had started.
    // A job removes the record of a service, so one that is there has followed a retired job.
    if ((record.isOfOtherSender() && reports.isViaBroker(known))
        || (!spec.isJob() && isRetiredJob(known) && !changed.contains(spec.id()))) {
      shard.drop(known);
    }
    boolean wasListed = shard.rowOf(spec.id()) != Shard.NONE;
    long epochMillis = actions.epochMillisAt(nowNanos);
    if (slots[Slots.slotOf(spec.id())] == SlotState.FOREIGN) {
      return;
    }
    // Round down, so that no job ends early.
    int row = shard.restore(record, returnNanos, nowNanos, epochMillis - 1);
    if (row == Shard.NONE) {
      if (spec.isJob() && record.verdict() == Verdict.DEAD) {
        actions.onJobEvicted(spec.id());
      }
      return;
    }
    PastVerdict last = record.last();
    if (!wasListed && published != null) {
      Evidence evidence = last == null ? Evidence.BEAT : last.evidence();
      String reason =
          last == null
              ? "node " + record.home() + " decided this before it was lost"
              : last.reason();
      actions.publish(
          new VerdictChange(
              spec.id(),
              published,
              record.verdict(),
              evidence,
              Evidence.SILENCE,
              0,
              reason,
              nowNanos),
          spec.incarnation(),
          false,
          nowNanos);
    }
    actions.onRestored(record, wasListed);
    if (!wasListed) {
      long ageNanos = Math.max(0, epochMillis - record.statedEpochMillis());
      ageNanos = Math.min(ageNanos, Router.AGE_NANOS_MAX / MILLI) * MILLI;
      if (ageNanos < Router.AGE_NANOS_MAX) {
        precedence.onRestored(spec.id(), nowNanos - ageNanos);
      } else if (record.verdict() == Verdict.DEAD
          && last != null
          && epochMillis - last.atEpochMillis() < Router.AGE_NANOS_MAX / MILLI) {
        precedence.onDeath(
            spec.id(), nowNanos - Math.max(0, epochMillis - last.atEpochMillis()) * MILLI);
      }
      if (record.isOver()) {
        // The record must expire together with the row. One from a disk has no expiry yet.
        changed.add(spec.id());
      }
    }
    saveChanges(nowNanos);
  }
}
