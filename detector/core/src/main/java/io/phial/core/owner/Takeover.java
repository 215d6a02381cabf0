package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.overload.PhaseSpreader;
import io.phial.core.owner.Owner.SlotState;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ServiceState;
import io.phial.core.record.ServiceTiming;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.routing.Router;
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
  /** A node that has not saved by then hangs, or cannot reach the view store. */
  private static final long HANDOVER_NANOS_MAX = 3 * SECOND;

  /** After this long, a failed read no longer keeps the slots' reports waiting. */
  private static final long LOAD_NANOS_MAX = 3 * SECOND;

  /** A shorter time without a view needs no alert, and must not delay the verdicts after it. */
  private static final long NO_VIEW_NANOS_MAX = BlindPeriods.ALERT_AFTER_NANOS;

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
     * Compares this node's rows with those of the others, and calls {@link #onJobs}. Then calls
     * {@link #onServices} for a few slots at a time, and last {@link #onReadEnded}.
     *
     * @param isFirst false if the slots are loaded already, so that they need no timings
     */
    void read(long load, BitSet slots, boolean isFirst);

    /**
     * Waits until the shards have run their tasks and the view store has their timings. Then calls
     * {@link #onHandedOver}.
     */
    void handOver(Delivery request);
  }

  /**
   * The services of some slots.
   *
   * @param timings by {@link ServiceTiming#idHash}
   * @param isComplete false if a running node that has not answered may have later states
   */
  public record Page(
      BitSet slots,
      List<ServiceState> states,
      Map<Long, ServiceTiming> timings,
      boolean isComplete) {}

  /** How the records of one load came to this node. */
  private record Source(@Nullable View before, long outageNanos, long spreadNanos) {

    /**
     * Returns the time that a client needs from now to reach this node. It has been looking for
     * another node since its owner failed, or since its record shows it silent.
     */
    long returnNanos(ClientRecord stored, Owner owner, long nowNanos) {
      long usedNanos = outageNanos;
      if (stored.spec().isJob()) {
        // In a planned move, a report only has to follow its slot.
        usedNanos = outageNanos == 0 && before != null ? Long.MAX_VALUE : outageNanos;
      } else if (stored.verdict() != Verdict.ALIVE && stored.lastSeenEpochMillis() > 0) {
        long silenceNanos =
            ClientRecord.nanosSince(stored.lastSeenEpochMillis(), owner.epochMillisAt(nowNanos));
        usedNanos = Math.max(usedNanos, silenceNanos - stored.spec().intervalNanos());
      }
      return owner.shard().blind().failoverNanos(usedNanos)
          + PhaseSpreader.ofId(stored.spec().id(), spreadNanos);
    }
  }

  private static final class Load {
    /** Those that are not complete yet. */
    final BitSet slots;

    final Set<String> awaited = new TreeSet<>();
    final Set<String> asked = new HashSet<>();
    @Nullable View before;
    long startNanos;
    long readAtNanos;
    long epoch;
    boolean isReading;

    /** For how long the slots' owners had been silent; 0 unless all have died or keep pausing. */
    long outageNanos;

    /** False if the slots' clients are registered, and other nodes may have later states. */
    boolean isFirst = true;

    boolean hasJobs;
    int services;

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

  /** The slots for which states of other nodes have arrived since they were read. */
  private final BitSet outdated = new BitSet();

  /**
   * The running nodes that may hold reports about this node's new slots, but cannot pass them on.
   */
  private final Set<String> stranded = new HashSet<>();

  private long strandedSinceNanos;
  private long gainedNanos;

  /** False if this node had no view before it last took slots, so any node may have had them. */
  private boolean knowsLastOwners;

  private BitSet owned = new BitSet();
  private @Nullable View view;
  private long lastLoad;
  private long blindAtNanos;

  /** When this node last had a view, or had yet to get its first. */
  private long viewNanos;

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
    BitSet now = new BitSet();
    IntStream.range(0, Slots.COUNT)
        .filter(slot -> next.owner(slot).id().equals(selfId))
        .forEach(now::set);
    BitSet gained = without(now, owned);
    release(without(owned, now));
    owned = now;
    setSlots(gained, SlotState.LOADING);
    // First, because the router forgets an UNREACHABLE node that the view has dropped.
    long outageNanos = outageNanos(gained, before, next);
    router.onView(next, nowNanos);
    if (!gained.isEmpty()) {
      Load load = new Load(gained, nowNanos);
      loads.put(++lastLoad, load);
      gainedNanos = nowNanos;
      knowsLastOwners = before != null;
      load.outageNanos = outageNanos;
      load.before = before;
      load.awaited.addAll(possibleOwners(gained, before, next));
      load.epoch = next.epoch();
    }
    List<Delivery> early = List.copyOf(earlyRequests);
    earlyRequests.clear();
    early.forEach(this::onHandoverRequest);
    onTick(nowNanos);
  }

  /** Returns false if a view drops a node because it was DEAD or LEFT. */
  private boolean staysWith(View next, String node) {
    return next.contains(node) || router.isPausing(node);
  }

  private long outageNanos(BitSet gained, @Nullable View before, View next) {
    if (before == null) {
      // If the view has outlasted this node's death, nobody has judged its clients since then.
      return next.epoch() == releasedEpoch ? USUAL_OUTAGE_NANOS : 0;
    }
    return gained.stream()
        .mapToObj(slot -> before.owner(slot).id())
        .distinct()
        .mapToLong(node ->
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
            node, new Report.Handover(load.epoch), reply -> load.awaited.remove(node), nowNanos);
      }
    }
  }

  /** Drops all clients without events, because other nodes judge them now. */
  public void releaseAll() {
    release(owned);
    eachOwner((owner, nowNanos) -> owner.shard().blind().onReplaced(nowNanos));
    owned = new BitSet();
    releasedEpoch = view == null ? releasedEpoch : view.epoch();
    view = null;
  }

  private void release(BitSet lost) {
    if (!lost.isEmpty()) {
      outdated.andNot(lost);
      loads.values().forEach(load -> load.slots.andNot(lost));
      loads.values().removeIf(load -> load.slots.isEmpty());
      eachOwner((owner, nowNanos) -> owner.release(lost, nowNanos));
    }
  }

  /** Reads some slots again, if this node owns them, because states of other nodes have arrived. */
  public void onServicesChanged(BitSet slots) {
    outdated.or(slots);
    outdated.and(owned);
  }

  /** Drops all clients and loads them again, because some may have been removed long ago. */
  public void reloadAll(long nowNanos) {
    View current = view;
    releaseAll();
    if (current != null) {
      onView(current, nowNanos);
    }
  }

  /** Gives clients time to find a cluster that restarted this long ago. */
  public void onClusterRestart(long agoNanos) {
    eachOwner((owner, nowNanos) -> owner.shard().blind().onClusterRestart(agoNanos, nowNanos));
  }

  /** Handles another node's {@link Report.Handover}. It waits until this node has that view. */
  public void onHandoverRequest(Delivery request) {
    if (view != null && view.epoch() >= ((Report.Handover) request.report()).epoch()) {
      actions.handOver(request);
    } else {
      earlyRequests.removeIf(earlier -> earlier.origin().equals(request.origin()));
      earlyRequests.add(request);
    }
  }

  /** Completes {@link Actions#handOver}. */
  public void onHandedOver(Delivery request, long nowNanos) {
    router.reply(request.origin(), new Message.Answer(request.request(), Reply.APPLIED), nowNanos);
  }

  /**
   * Takes the running nodes whose rows do not arrive. Call it several times a second.
   *
   * <p>A node that has lost the view store cannot pass on the goodbyes and runs that it has
   * confirmed. As long as it runs, they may yet arrive, so the clients that are taken over
   * meanwhile are not judged by their old records.
   */
  public void onStrandedNodes(List<String> nodes, long nowNanos) {
    stranded.retainAll(nodes);
    View current = view;
    // A node that starts may get its slots before it has heard of the others.
    if (current != null && !owned.isEmpty() && nowNanos - gainedNanos < LOAD_NANOS_MAX) {
      strandedSinceNanos = stranded.isEmpty() ? gainedNanos : strandedSinceNanos;
      nodes.stream()
          .filter(node -> !(knowsLastOwners && current.contains(node)) && !router.isPausing(node))
          .forEach(stranded::add);
    }
    if (!stranded.isEmpty()) {
      long sinceNanos = strandedSinceNanos;
      eachOwner((owner, now) -> owner.shard().blind().onReportsStranded(sinceNanos, now));
    }
  }

  /** Starts the reads that are due. Call it after each {@link Router#flush}. */
  public void onTick(long nowNanos) {
    viewNanos = view != null || releasedEpoch < 0 ? nowNanos : viewNanos;
    if (!router.isViewOutdated(nowNanos) && nowNanos - viewNanos < NO_VIEW_NANOS_MAX) {
      blindAtNanos = nowNanos;
    } else if (nowNanos - blindAtNanos >= 0) {
      blindAtNanos = nowNanos + RETRY_NANOS;
      // This node sends its clients away, and cannot tell whether another one judges them.
      long agoNanos = nowNanos - viewNanos < NO_VIEW_NANOS_MAX ? 0 : nowNanos - viewNanos;
      eachOwner((owner, now) -> owner.shard().blind().onRejoining(agoNanos, now));
    }
    if (!outdated.isEmpty() && loads.values().stream().allMatch(load -> load.isFirst)) {
      Load again = new Load((BitSet) outdated.clone(), nowNanos);
      again.isFirst = false;
      loads.values().forEach(first -> again.slots.andNot(first.slots));
      if (!again.slots.isEmpty()) {
        loads.put(++lastLoad, again);
      }
    }
    loads.forEach((number, load) -> {
      if (!load.awaited.isEmpty() && nowNanos - load.startNanos < HANDOVER_NANOS_MAX) {
        askForHandovers(load, nowNanos);
        return;
      }
      if (!load.isReading && nowNanos - load.readAtNanos >= 0) {
        load.isReading = true;
        outdated.andNot(load.slots);
        actions.read(number, (BitSet) load.slots.clone(), load.isFirst);
      }
    });
  }

  /** Returns whether no slot waits for its records. */
  public boolean isIdle() {
    return loads.isEmpty() && outdated.isEmpty();
  }

  /** Ends an {@link Actions#read}. It is repeated for the slots that are not complete. */
  public void onReadEnded(long number, long nowNanos) {
    Load load = loads.get(number);
    if (load != null && load.slots.isEmpty()) {
      loads.remove(number);
    } else if (load != null) {
      load.isReading = false;
      load.readAtNanos = nowNanos + RETRY_NANOS;
      if (load.isFirst && nowNanos - load.startNanos >= LOAD_NANOS_MAX) {
        setSlots(load.slots, SlotState.INCOMPLETE);
      }
    }
  }

  /** Registers the jobs of a load from the facts. */
  public void onJobs(long number, Function<BitSet, List<String>> jobsInSlots) {
    Load load = loads.get(number);
    if (load != null && load.isFirst && !load.hasJobs) {
      load.hasJobs = true;
      List<String> ids = jobsInSlots.apply(load.slots);
      Source source = source(load, ids.size());
      each(
          ids,
          id -> id,
          (owner, id, nowNanos) ->
              owner.loadJob(id, job -> source.returnNanos(job, owner, nowNanos), nowNanos));
    }
  }

  /** Registers jobs again, if this node owns them, because other nodes have changed their facts. */
  public void onJobsChanged(List<String> ids) {
    BitSet listed = (BitSet) owned.clone();
    loads.values().stream()
        .filter(load -> load.isFirst && !load.hasJobs)
        .forEach(load -> listed.andNot(load.slots));
    each(
        ids.stream().filter(id -> listed.get(Slots.slotOf(id))).toList(),
        id -> id,
        Owner::reloadJob);
  }

  private interface ClientTask<T> {
    void run(Owner owner, T client, long nowNanos);
  }

  private <T> void each(List<T> clients, Function<T, String> idOf, ClientTask<T> task) {
    clients.stream()
        .collect(Collectors.groupingBy(one -> Slots.slotOf(idOf.apply(one)) % shards))
        .forEach((shard, all) -> {
          for (int from = 0; from < all.size(); from += RECORDS_PER_TASK) {
            List<T> part = all.subList(from, Math.min(all.size(), from + RECORDS_PER_TASK));
            actions.run(
                shard, (owner, nowNanos) -> part.forEach(one -> task.run(owner, one, nowNanos)));
          }
        });
  }

  private Source source(Load load, int records) {
    return new Source(
        load.before,
        load.outageNanos,
        spreadNanos / SPREAD_RECORDS * Math.min(records, SPREAD_RECORDS));
  }

  /**
   * Registers the services of some slots of a load, and then applies the reports that have waited.
   */
  public void onServices(long number, Page page) {
    Load load = loads.get(number);
    if (load == null) {
      return;
    }
    BitSet slots = (BitSet) page.slots.clone();
    slots.and(load.slots);
    load.services = Math.max(load.services, page.states.size());
    Source source = source(load, load.services);
    each(
        page.states.stream().filter(state -> slots.get(Slots.slotOf(state.id()))).toList(),
        ServiceState::id,
        (owner, state, nowNanos) ->
            owner.loadService(
                state,
                page.timings.get(Slots.hash64(state.id())),
                record -> source.returnNanos(record, owner, nowNanos),
                nowNanos));
    if (load.isFirst) {
      setSlots(slots, page.isComplete ? SlotState.OWNED : SlotState.INCOMPLETE);
    }
    if (page.isComplete) {
      load.slots.andNot(slots);
    }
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
