package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.limits.PhaseSpreader;
import io.phial.core.owner.Owner.SlotState;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.routing.Router;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.PastVerdict;
import io.phial.membership.wire.NodeInfo;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies each view to one node. It releases the slots that the node lost and loads those that it
 * gained. Before it reads, it waits until the nodes that still run have saved what they gave up.
 * Not thread-safe; use the {@link Router}'s thread or lock.
 */
public final class Takeover {
  /** A node that has not saved by then hangs or has no store. */
  private static final long HANDOVER_NANOS_MAX = 3 * SECOND;

  /** After this long, a failed read no longer keeps the slots' reports waiting. */
  private static final long LOAD_NANOS_MAX = 3 * SECOND;

  private static final long RETRY_NANOS = 500 * MILLI;
  private static final int RECORDS_PER_TASK = 256;

  /** Assumed if a node has failed, but gossip does not say when. */
  private static final long USUAL_OUTAGE_NANOS = 5 * SECOND;

  /** Fewer records than this need only a part of the spread. */
  private static final int SPREAD_RECORDS = 1_000;

  /** What a takeover asks its node to do. No method may call back before it returns. */
  public interface Actions {
    /** Runs a task on the thread of a shard's owner, with the time, in the order of these calls. */
    void run(int shard, ObjLongConsumer<Owner> task);

    /**
     * Fetches the facts of the other nodes and calls {@link #onJobs}. Then reads the records of
     * some slots, and calls {@link #onRecords} or {@link #onReadFailed}.
     */
    void read(long load, BitSet slots);

    /**
     * Waits until the shards have run their tasks and the store has all changes to clients that
     * this node does not own. Then calls {@link #onHandedOver}.
     */
    void handOver(Delivery request);
  }

  /**
   * The last event about a client.
   *
   * @param judge the node that decided it
   */
  public record LastEvent(String judge, PastVerdict verdict) {}

  /** How the records of one load came to this node. */
  private record Source(
      @Nullable View before,
      Set<String> running,
      long outageNanos,
      long spreadNanos,
      long joinedNanos) {
    /** Whether a node had the right to judge a client after this record was saved. */
    boolean wasOwner(String node, ClientRecord stored) {
      return node.equals(stored.home())
          || (before != null && before.owner(Slots.slotOf(stored.spec().id())).id().equals(node));
    }

    /**
     * Returns the time that a client needs from now to reach this node. It has been looking for
     * another node since its owner failed, or since its record shows it silent.
     */
    long returnNanos(ClientRecord stored, BlindPeriods blind, long epochMillis) {
      long usedNanos = outageNanos;
      if (stored.spec().isJob()) {
        // In a planned move, a report only has to follow its slot.
        usedNanos = outageNanos == 0 && before != null ? Long.MAX_VALUE : outageNanos;
      } else if (stored.verdict() != Verdict.ALIVE && stored.lastSeenEpochMillis() > 0) {
        long silenceNanos = ClientRecord.nanosSince(stored.lastSeenEpochMillis(), epochMillis);
        usedNanos = Math.max(usedNanos, silenceNanos - stored.spec().intervalNanos());
      }
      return blind.failoverNanos(usedNanos) + PhaseSpreader.ofId(stored.spec().id(), spreadNanos);
    }
  }

  private static final class Load {
    final BitSet slots;
    final Set<String> awaited = new TreeSet<>();
    final Set<String> asked = new HashSet<>();
    @Nullable View before;
    long startNanos;
    long readAtNanos;
    long epoch;
    boolean isReading;

    /** The nodes of the view that moved the slots. Any other may have dropped its last events. */
    Set<String> nodes = Set.of();

    /** For how long the slots' owners had been silent; 0 unless all have died or keep pausing. */
    long outageNanos;

    /** False if the slots' clients are listed, and other nodes may only have added some. */
    boolean isFirst = true;

    boolean hasJobs;

    Load(BitSet slots, long nowNanos) {
      this.slots = slots;
      this.startNanos = nowNanos;
      this.readAtNanos = nowNanos;
    }
  }

  private final String selfId;
  private final int shards;
  private final long spreadNanos;
  private final Router router;
  private final Actions actions;
  private final Map<Long, Load> loads = new LinkedHashMap<>();
  private final List<Delivery> earlyRequests = new ArrayList<>();
  private BitSet owned = new BitSet();
  private @Nullable View view;
  private boolean isHandoverLate;
  private long joinedNanos;
  private long lastLoad;
  private long releasedEpoch = -1;

  /**
   * Creates the takeover of a node whose slot s belongs to shard s modulo {@code shards}.
   *
   * @param spreadNanos staggers the ends of the clients' blind periods over this time
   */
  public Takeover(String selfId, int shards, long spreadNanos, Router router, Actions actions) {
    this.selfId = selfId;
    this.shards = shards;
    this.spreadNanos = spreadNanos;
    this.router = router;
    this.actions = actions;
  }

  /** Applies a view to the owners and then to the router. */
  public void onView(View next, long nowNanos) {
    View before = view;
    view = next;
    joinedNanos = before == null ? nowNanos : joinedNanos;
    BitSet now = new BitSet();
    IntStream.range(0, Slots.COUNT)
        .filter(slot -> next.owner(slot).id().equals(selfId))
        .forEach(now::set);
    BitSet gained = without(now, owned);
    release(without(owned, now), staysWith(next, selfId));
    owned = now;
    setSlots(gained, SlotState.LOADING);
    // First, because the router forgets an UNREACHABLE node that the view has dropped.
    long outageNanos = outageNanos(gained, before, next);
    router.onView(next, nowNanos);
    if (!gained.isEmpty()) {
      Load load = new Load(gained, nowNanos);
      loads.put(++lastLoad, load);
      load.outageNanos = outageNanos;
      load.before = before;
      load.nodes = ids(next);
      load.awaited.addAll(possibleOwners(gained, before, next));
      load.epoch = next.epoch();
    }
    List<Delivery> early = List.copyOf(earlyRequests);
    earlyRequests.clear();
    eachOwner((owner, atNanos) -> owner.viewOutdated(false));
    early.forEach(this::onHandoverRequest);
    onTick(nowNanos);
  }

  /** Returns false if a view drops a node because it was DEAD or LEFT. */
  private boolean staysWith(View next, String node) {
    return next.contains(node) || router.isPausing(node);
  }

  private static Set<String> ids(View view) {
    return view.nodes().stream().map(NodeInfo::id).collect(Collectors.toSet());
  }

  private long outageNanos(BitSet gained, @Nullable View before, View next) {
    if (before == null) {
      // If the view has outlasted this node's death, nobody has judged its clients since then.
      return next.epoch() == releasedEpoch ? USUAL_OUTAGE_NANOS : 0;
    }
    return gained.stream()
        .mapToObj(slot -> before.owner(slot).id())
        .distinct()
        .mapToLong(
            node ->
                router.isRunning(node) && !next.contains(node)
                    ? USUAL_OUTAGE_NANOS // It is back, or pauses, or the news is late.
                    : router.silenceOfDeadNanos(node))
        .min()
        .orElse(0);
  }

  /** Returns the nodes that may have unsaved changes in these slots. */
  private Set<String> possibleOwners(BitSet gained, @Nullable View before, View next) {
    boolean isFromDeadNodes =
        before != null
            && next.epoch() - before.epoch() <= 1
            && gained.stream()
                .mapToObj(slot -> before.owner(slot).id())
                .distinct()
                .noneMatch(node -> router.isRunning(node) && staysWith(next, node));
    Set<String> nodes = new TreeSet<>();
    // A slot may have moved twice before its first owner has saved, so ask them all.
    Stream.concat(next.nodes().stream(), before == null ? Stream.of() : before.nodes().stream())
        .map(NodeInfo::id)
        .filter(node -> !isFromDeadNodes && !node.equals(selfId))
        // A node that starts may read the view before gossip has listed the others.
        .filter(node -> router.isRunning(node) || (before == null && !router.isListed(node)))
        .forEach(nodes::add);
    return nodes;
  }

  private void askForHandovers(Load load, long nowNanos) {
    for (String node : List.copyOf(load.awaited)) {
      if (router.isListed(node) && load.asked.add(node)) {
        router.ask(
            node, new Report.Handover(load.epoch), reply -> onAnswer(load, node, reply), nowNanos);
      }
    }
  }

  private void onAnswer(Load load, String node, Reply reply) {
    load.awaited.remove(node);
    // The read has not waited for this node, so it may lack the clients that came there last.
    isHandoverLate |= load.isReading && reply instanceof Reply.Applied;
  }

  /** Drops all clients without events or writes, because other nodes judge them now. */
  public void releaseAll() {
    release(owned, false);
    owned = new BitSet();
    releasedEpoch = view == null ? releasedEpoch : view.epoch();
    view = null;
  }

  private void release(BitSet lost, boolean isPlanned) {
    if (!lost.isEmpty()) {
      loads.values().forEach(load -> load.slots.andNot(lost));
      loads.values().removeIf(load -> load.slots.isEmpty());
      eachOwner((owner, nowNanos) -> owner.release(lost, isPlanned, nowNanos));
    }
  }

  /** Reads the records of this node's slots again, because other nodes may have added some. */
  public void reload(long nowNanos) {
    if (!owned.isEmpty()
        && loads.values().stream().allMatch(load -> load.isFirst || load.isReading)) {
      Load load = new Load((BitSet) owned.clone(), nowNanos);
      load.isFirst = false;
      // Until then, a client that is not found may still exist.
      setSlots(withoutFirstLoads(owned), SlotState.INCOMPLETE);
      loads.put(++lastLoad, load);
    }
  }

  /** Handles another node's {@link Report.Handover}. It waits until this node has that view. */
  public void onHandoverRequest(Delivery request) {
    if (view != null && view.epoch() >= ((Report.Handover) request.report()).epoch()) {
      actions.handOver(request);
    } else {
      earlyRequests.removeIf(earlier -> earlier.origin().equals(request.origin()));
      earlyRequests.add(request);
      eachOwner((owner, nowNanos) -> owner.viewOutdated(true));
    }
  }

  /** Completes {@link Actions#handOver}. */
  public void onHandedOver(Delivery request, long nowNanos) {
    router.reply(request.origin(), new Message.Answer(request.request(), Reply.APPLIED), nowNanos);
  }

  /** Starts the reads that are due. Call it after each {@link Router#flush}. */
  public void onTick(long nowNanos) {
    if (isHandoverLate) {
      isHandoverLate = false;
      reload(nowNanos);
    }
    loads.forEach(
        (number, load) -> {
          if (!load.awaited.isEmpty() && nowNanos - load.startNanos < HANDOVER_NANOS_MAX) {
            askForHandovers(load, nowNanos);
            return;
          }
          if (!load.isReading && nowNanos - load.readAtNanos >= 0) {
            load.isReading = true;
            actions.read(number, (BitSet) load.slots.clone());
          }
        });
  }

  /** Returns whether no slot waits for its records. */
  public boolean isIdle() {
    return loads.isEmpty();
  }

  /** Completes a failed {@link Actions#read}, which is then repeated. */
  public void onReadFailed(long number, long nowNanos) {
    Load load = loads.get(number);
    if (load != null) {
      load.isReading = false;
      load.readAtNanos = nowNanos + RETRY_NANOS;
      if (load.isFirst && nowNanos - load.startNanos >= LOAD_NANOS_MAX) {
        setSlots(load.slots, SlotState.INCOMPLETE);
      }
    }
  }

  /** Lists the jobs of a load from the facts, which needs no store. */
  public void onJobs(long number, Function<BitSet, List<String>> jobsInSlots) {
    Load load = loads.get(number);
    if (load != null && load.isFirst && !load.hasJobs) {
      load.hasJobs = true;
      List<String> ids = jobsInSlots.apply(load.slots);
      Source source = source(load, ids.size());
      eachId(
          ids,
          (owner, id, nowNanos) ->
              owner.loadJob(
                  id,
                  job ->
                      source.returnNanos(job, owner.shard().blind(), owner.epochMillisAt(nowNanos)),
                  nowNanos));
    }
  }

  /** Lists jobs again, if this node owns them, because other nodes have changed their facts. */
  public void onJobsChanged(List<String> ids) {
    BitSet listed = (BitSet) owned.clone();
    loads.values().stream()
        .filter(load -> load.isFirst && !load.hasJobs)
        .forEach(load -> listed.andNot(load.slots));
    eachId(ids.stream().filter(id -> listed.get(Slots.slotOf(id))).toList(), Owner::reloadJob);
  }

  private interface ClientTask {
    void run(Owner owner, String id, long nowNanos);
  }

  private void eachId(List<String> ids, ClientTask task) {
    ids.stream()
        .collect(Collectors.groupingBy(id -> Slots.slotOf(id) % shards))
        .forEach(
            (shard, all) -> {
              for (int from = 0; from < all.size(); from += RECORDS_PER_TASK) {
                List<String> part =
                    all.subList(from, Math.min(all.size(), from + RECORDS_PER_TASK));
                actions.run(
                    shard, (owner, nowNanos) -> part.forEach(id -> task.run(owner, id, nowNanos)));
              }
            });
  }

  private Source source(Load load, int records) {
    return new Source(
        load.before,
        router.peers().stream()
            .filter(node -> !load.isFirst || load.nodes.contains(node))
            .collect(Collectors.toSet()),
        load.outageNanos,
        spreadNanos / SPREAD_RECORDS * Math.min(records, SPREAD_RECORDS),
        joinedNanos);
  }

  /** Groups records for {@link #onRecords}. Thread-safe, because it can take long. */
  public Map<Integer, List<ClientRecord>> byShard(List<ClientRecord> records) {
    return records.stream()
        .collect(Collectors.groupingBy(record -> Slots.slotOf(record.spec().id()) % shards));
  }

  /**
   * Completes {@link Actions#read}.
   *
   * @param byShard the records, {@linkplain #byShard grouped}
   * @param events the last event of each client, as far as this node remembers
   */
  public void onRecords(
      long number, Map<Integer, List<ClientRecord>> byShard, Map<String, LastEvent> events) {
    Load load = loads.remove(number);
    if (load == null) {
      return;
    }
    int count = byShard.values().stream().mapToInt(List::size).sum();
    Source source = source(load, count);
    // While a first load is pending, an earlier read could hide its newer records.
    load.slots.and(withoutFirstLoads(owned));
    byShard.forEach(
        (shard, all) -> {
          for (int from = 0; from < all.size(); from += RECORDS_PER_TASK) {
            List<ClientRecord> part =
                all.subList(from, Math.min(all.size(), from + RECORDS_PER_TASK));
            actions.run(
                shard,
                (owner, nowNanos) ->
                    part.stream()
                        .filter(record -> load.slots.get(Slots.slotOf(record.spec().id())))
                        .forEach(
                            record ->
                                restore(
                                    owner,
                                    record,
                                    events.get(record.spec().id()),
                                    source,
                                    nowNanos)));
          }
        });
    events.forEach((id, event) -> restoreMissing(load, id, event.verdict));
    setSlots(load.slots, SlotState.OWNED);
  }

  /** The first verdict about an expected client may have reached the history, but not the store. */
  private void restoreMissing(Load load, String id, PastVerdict last) {
    if (last.verdict() == Verdict.DEAD && load.slots.get(Slots.slotOf(id))) {
      actions.run(
          Slots.slotOf(id) % shards,
          (owner, nowNanos) -> {
            if (owner.epochMillisAt(nowNanos) - last.atEpochMillis()
                < Router.AGE_NANOS_MAX / MILLI) {
              owner.restoreMissing(id, nowNanos);
            }
          });
    }
  }

  /**
   * A verdict goes to the store and to the history separately, and its owner may have died in
   * between. The newer of the two counts, so that it is published once.
   */
  private void restore(
      Owner owner, ClientRecord stored, @Nullable LastEvent event, Source source, long nowNanos) {
    Verdict verdict = stored.verdict();
    long statedMillis = stored.statedEpochMillis();
    PastVerdict last = stored.last();
    long epochMillis = owner.epochMillisAt(nowNanos);
    // This node may not remember the events from before its start.
    boolean mustBeLogged =
        verdict.isOver()
            && stored.changedEpochMillis() <= epochMillis
            && ClientRecord.nanosSince(stored.changedEpochMillis(), epochMillis)
                < Math.min(nowNanos - source.joinedNanos, Router.AGE_NANOS_MAX);
    Verdict unlogged = mustBeLogged ? Verdict.UNKNOWN : verdict;
    Verdict published = event == null ? unlogged : event.verdict.verdict();
    boolean isEventNewer =
        event != null && event.verdict.atEpochMillis() > stored.changedEpochMillis();
    if (isEventNewer
        && event != null
        && source.wasOwner(event.judge, stored)
        && published != verdict
        && mayFollow(verdict, published)) {
      verdict = published;
      last = event.verdict.after(last);
      // It may come from a goodbye or a failure, which the client is still repeating.
      statedMillis = verdict.isOver() ? event.verdict.atEpochMillis() : statedMillis;
    }
    // A running owner has published it, even if this node is behind with the history.
    boolean isUnpublished =
        !source.running.contains(stored.home())
            && !isEventNewer
            && published != verdict
            && verdict != Verdict.UNKNOWN;
    long returnNanos = source.returnNanos(stored, owner.shard().blind(), epochMillis);
    ClientRecord record = stored.with(verdict, last, statedMillis);
    owner.restore(record, isUnpublished ? published : null, returnNanos, nowNanos);
  }

  /** A minority may have gone on suspecting a client whose end the others know. */
  private static boolean mayFollow(Verdict stored, Verdict published) {
    return switch (published) {
      case ALIVE, LEFT -> true;
      case SUSPECT, DEAD -> !stored.isOver();
      case UNKNOWN -> false;
    };
  }

  private BitSet withoutFirstLoads(BitSet slots) {
    BitSet rest = (BitSet) slots.clone();
    loads.values().stream().filter(load -> load.isFirst).forEach(load -> rest.andNot(load.slots));
    return rest;
  }

  private void setSlots(BitSet slots, SlotState state) {
    BitSet which = (BitSet) slots.clone();
    boolean hasPeers = view != null && view.nodes().size() > 1;
    eachOwner((owner, nowNanos) -> owner.setSlots(which, state, hasPeers, nowNanos));
  }

  private void eachOwner(ObjLongConsumer<Owner> task) {
    IntStream.range(0, shards).forEach(shard -> actions.run(shard, task));
  }

  private static BitSet without(BitSet slots, BitSet others) {
    BitSet rest = (BitSet) slots.clone();
    rest.andNot(others);
    return rest;
  }
}
