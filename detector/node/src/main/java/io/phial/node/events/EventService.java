package io.phial.node.events;

import static io.phial.common.Nanos.MILLI;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.owner.Owner;
import io.phial.core.placement.Slots;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.view.SlotOwners;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Writes this node's verdicts to the history, and passes those of all nodes to the {@link
 * EventJournal}. The simulator runs it too. Thread-safe.
 *
 * <p>A client's owner is authoritative. After a partition or a pause, the newest event about a
 * client may be that of a node that no longer judged it. The owner then publishes its verdict
 * again.
 */
public final class EventService {
  private static final long TICK_MILLIS = 1_000;
  private static final long LOAD_RETRY_MILLIS = 20;

  /** Readers wait this long for the other nodes' history. */
  private static final long LOAD_MILLIS_MAX = 3_000;

  /** Then they wait this long for the disk. A cold node on a busy machine needs more than 3 s. */
  private static final long READ_MILLIS_MAX = 10_000;

  /** A row from longer before this process raises no event, however late it comes. */
  private static final long NEWS_MILLIS_MAX = TimeUnit.MINUTES.toMillis(10);

  /** Slots, records and events need a few seconds to reach their owners. */
  private static final int SETTLE_TICKS = 5;

  /** A correction casts doubt on all the time of the verdict that it replaces. */
  private static final long DOUBTED_SINCE_MILLIS = 1;

  /** The shards of this node. */
  public interface Owners {
    /** Work for a shard's thread. */
    interface Task {
      /** Runs the work. */
      void run(Owner owner, HealthEvaluator health, long nowNanos);
    }

    /** Runs a task on the thread of a client's shard, or returns false if that is overloaded. */
    boolean offer(String id, Task task);
  }

  private final ReplicatedStore replicatedStore;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final SlotOwners slots;
  private final EventJournal journal;
  private final AtomicLong sightings = new AtomicLong();
  private final long startMillis;

  private volatile boolean isCheckDue;

  /** The ticks until the owners have loaded the rows that came last. */
  private final AtomicInteger loadTicks = new AtomicInteger();

  // Only the replicated store's loop uses these.
  private int wholeTicks;
  private long checkedEpoch;
  private long wholeSinceClock;

  /**
   * Creates the service. Do so before the replicated store loads.
   *
   * @param gossip the nodes that share clients with this one
   * @param capacity of the journal
   */
  public EventService(
      ReplicatedStore replicatedStore,
      Supplier<GossipLoop.Snapshot> gossip,
      SlotOwners slots,
      int capacity) {
    this.replicatedStore = replicatedStore;
    this.gossip = gossip;
    this.slots = slots;
    startMillis = replicatedStore.epochMillis();
    journal = new EventJournal(capacity);
    replicatedStore.listen(this::onRows);
    slots.followMerges(replicatedStore::isRejoining, replicatedStore::unmergedNodes);
  }

  /** Returns the latest events of the cluster. */
  public EventJournal journal() {
    return journal;
  }

  /** Loads the journal and starts its timers. Call it once the replicated store has started. */
  public void start(Owners owners) {
    long startClock = replicatedStore.clock();
    long endNanos = replicatedStore.loop().nowNanos() + LOAD_MILLIS_MAX * MILLI;
    replicatedStore.loop().later(0, () -> loadOnceComplete(startClock, endNanos));
    replicatedStore.loop().every(TICK_MILLIS, () -> tick(owners));
  }

  private void loadOnceComplete(long startClock, long endNanos) {
    if (replicatedStore.completeClock() < startClock
        && replicatedStore.loop().nowNanos() - endNanos < 0) {
      replicatedStore.loop().later(LOAD_RETRY_MILLIS, () -> loadOnceComplete(startClock, endNanos));
      return;
    }
    long completeClock = replicatedStore.completeClock();
    var read =
        replicatedStore
            .whenSaved()
            .transform(saved -> replicatedStore.latestVerdicts(journal.capacity()));
    replicatedStore
        .loop()
        .within(READ_MILLIS_MAX, read)
        .onFailure(cause -> journal.onPastUnread())
        .otherwise(List.of())
        .onSuccess(rows -> {
          List<Row> past =
              rows.stream().filter(row -> replicatedStore.millisBeforeStart(row) > 0).toList();
          long nowClock = replicatedStore.clock();
          journal.load(stamped(past), past.isEmpty() ? Math.min(nowClock, startClock) : nowClock);
          journal.onComplete(replicatedStore.hasMajority() ? completeClock : 0);
        });
  }

  private void onRows(List<Row> rows) {
    if (rows.stream().anyMatch(this::isByOtherOwner)) {
      loadTicks.set(SETTLE_TICKS);
      isCheckDue = true;
    }

    // Each node tells its readers what it sees of the other nodes itself.
    List<Row> news =
        rows.stream()
            .filter(row -> row.lane() == ReplicationLane.VERDICTS)
            .filter(row -> row.text().kind().equals(VerdictEvent.Kind.CLIENT.word()))
            .filter(row -> replicatedStore.millisBeforeStart(row) <= NEWS_MILLIS_MAX)
            .toList();
    if (news.isEmpty()) {
      return;
    }
    journal.add(stamped(news), replicatedStore.clock());
  }

  private boolean isByOtherOwner(Row row) {
    return (row.lane() == ReplicationLane.VERDICTS || JobStore.isAboutJob(row))
        && !replicatedStore.isOwn(row)
        && slots.isMine(Slots.slotOf(row.text().subject()));
  }

  private static List<Stamped> stamped(List<Row> rows) {
    List<Stamped> events = new ArrayList<>();
    for (Row row : rows) {
      VerdictEvent event = EventRowCodec.event(row);
      if (event != null) {
        events.add(new Stamped(event, row.clock()));
      }
    }
    events.sort(Stamped.ORDER);
    return events;
  }

  private static Evidence usualEvidence(Verdict verdict) {
    return switch (verdict) {
      case LEFT -> Evidence.GOODBYE;
      case ALIVE -> Evidence.BEAT;
      default -> Evidence.SILENCE;
    };
  }

  /**
   * Publishes a verdict of this node about a client.
   *
   * @param mayBePartitioned whether other nodes may know better, regardless of which are reachable
   */
  public void offer(VerdictEvent event, boolean mayBePartitioned) {
    append(event, isPartial(mayBePartitioned || mayBeWithSuspectedNode(event)));
  }

  /** As {@link #offer}, but leaves it to the caller to write the row. */
  public Row.Text rowOf(VerdictEvent event, boolean mayBePartitioned) {
    boolean isPartial = isPartial(mayBePartitioned || mayBeWithSuspectedNode(event));
    return EventRowCodec.text(event, slots.epoch(), isPartial);
  }

  /** A client with a short interval can be DEAD before gossip has given up on a cut-off node. */
  private boolean mayBeWithSuspectedNode(VerdictEvent event) {
    return event.to().equals(Verdict.DEAD.name())
        && event.basis() != null
        && event.basis().evidence() != Evidence.REPORTED
        && gossip.get().members().stream().anyMatch(it -> it.state() == PeerState.SUSPECT);
  }

  private Row append(VerdictEvent event, boolean isPartial) {
    Row.Text text = EventRowCodec.text(event, slots.epoch(), isPartial);
    return replicatedStore.append(ReplicationLane.VERDICTS, text, event.atEpochMillis());
  }

  /** Publishes this node's verdict about a node. Only the first live node writes it down. */
  public void onNodeVerdict(VerdictEvent event) {
    boolean isFirst =
        gossip.get().members().stream()
            .filter(it -> it.state() == PeerState.ALIVE || it.state() == PeerState.SUSPECT)
            .map(PeerStatus::node)
            .filter(node -> !node.id().equals(event.id()))
            .findFirst()
            .map(node -> node.id().equals(slots.selfId()))
            .orElse(true);
    long clock = replicatedStore.clock();
    journal.add(
        isFirst
            ? stamped(List.of(append(event, isPartial(false))))
            : List.of(new Stamped(unwritten(event), clock)),
        clock);
  }

  /** Numbers an event that only this node's readers get. */
  VerdictEvent unwritten(VerdictEvent event) {
    long number = -sightings.incrementAndGet();
    return event.withOrigin(
        new EventOrigin(slots.selfId(), startMillis, number, slots.epoch(), isPartial(false)));
  }

  /** Notes that this node was declared dead, so the others may lack its events. */
  public void onOwnDeath() {
    journal.onCutOff(replicatedStore.clock());
  }

  private void tick(Owners owners) {
    if (!journal.isLoaded()) {
      return;
    }
    GossipLoop.Snapshot now = gossip.get();
    if (replicatedStore.hasMajority()) {
      journal.onComplete(replicatedStore.completeClock());
    } else {
      journal.onCutOff(replicatedStore.clock());
    }
    boolean isLoading = loadTicks.updateAndGet(left -> Math.max(0, left - 1)) > 0;
    boolean isWhole =
        !now.impaired()
            && !isPartial(false)
            && replicatedStore.nodes().isCaughtUp()
            && slots.epoch() == checkedEpoch;
    if (!isWhole) {
      isCheckDue = true;
      checkedEpoch = slots.epoch();
    }
    if (!isWhole || !isCheckDue) {
      wholeTicks = 0;
      wholeSinceClock = replicatedStore.clock();
    } else if (++wholeTicks >= SETTLE_TICKS && replicatedStore.completeClock() >= wholeSinceClock) {
      wholeTicks = 0;
      isCheckDue = isLoading;
      journal.lastInHistory(replicatedStore.epochMillis()).values().stream()
          .filter(last -> slots.isMine(Slots.slotOf(last.id())))
          .sorted(Comparator.comparing(VerdictEvent::id))
          .forEach(last -> checkOn(owners, last));
    } else if (wholeTicks == 1) {
      replicatedStore.refresh();
    }
  }

  private void checkOn(Owners owners, VerdictEvent last) {
    if (!owners.offer(last.id(), (owner, health, now) -> check(last, owner, health, now))) {
      isCheckDue = true;
    }
  }

  private void check(VerdictEvent inHistory, Owner owner, HealthEvaluator health, long nowNanos) {
    String id = inHistory.id();
    Shard shard = owner.shard();
    int row = shard.rowOf(id);
    VerdictEvent newest = journal.newestAbout(id);
    if (row == Shard.NONE || newest == null) {
      return;
    }
    Verdict verdict = shard.verdict(row);
    boolean isHistoryApart =
        newest.to().equals(verdict.name()) && inHistory.atEpochMillis() > newest.atEpochMillis();
    VerdictEvent told = isHistoryApart ? inHistory : newest;
    if (told.to().equals(verdict.name()) && !shard.isUnheardSinceMove(row)) {
      return;
    }
    LastVerdict last = health.lastVerdict(id);
    long nowMillis = replicatedStore.epochMillis();
    boolean isUnderWay = last != null && Math.abs(nowMillis - last.atEpochMillis()) < TICK_MILLIS;
    if (verdict == Verdict.UNKNOWN && !health.isJob(row)) {
      // It has moved and is not heard yet. Its next beat is no event.
      if (!told.to().equals(Verdict.ALIVE.name()) || !inHistory.to().equals(told.to())) {
        isCheckDue = true;
      }
    } else if (isUnderWay || !owner.speaksFor(id, nowNanos)) {
      isCheckDue = true;
    } else {
      ClientSnapshot client = shard.snapshot(row, nowNanos);
      String reason =
          health.reason(client, health.of(row, id, nowNanos))
              + "; the previous verdict came from a node that knew less";
      Evidence evidence =
          last != null && last.verdict() == verdict ? last.evidence() : usualEvidence(verdict);
      // It may have been down since its last beat, which is before any suspicion.
      boolean isSilent = verdict == Verdict.DEAD && evidence == Evidence.SILENCE;
      long knownMillis =
          isSilent ? nowMillis - client.silenceNanos() / Nanos.MILLI : DOUBTED_SINCE_MILLIS;
      offer(
          new VerdictEvent(
                  nowMillis,
                  VerdictEvent.Kind.CLIENT,
                  id,
                  told.to(),
                  verdict.name(),
                  reason,
                  client.phi(),
                  client.spec().incarnation())
              .withBasis(
                  new VerdictEvent.Basis(
                      evidence,
                      client.spec().preferences().viaBroker(),
                      knownMillis,
                      isSilent ? nowMillis : 0)),
          owner.isPartial(row));
    }
  }

  private boolean isPartial(boolean mayBePartitioned) {
    return slots.isPartial(gossip.get(), mayBePartitioned);
  }
}
