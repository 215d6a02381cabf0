package io.phial.node.view;

import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.cluster.ViewStore;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's view up to date, and writes the next view when this node is the coordinator.
 *
 * <p>The coordinator is the ALIVE node with the lowest id. If it does not act, the next node steps
 * in. Gossip decides membership; the view store only decides which write came first. Hints trigger
 * an immediate read. In case one is lost, the view is also read whenever the view store's epoch
 * differs from the local one.
 *
 * <p>A view needs only the majority of gossip's roster. The first node of a cluster that restarts
 * needs one to take reports at all, although it judges as a minority.
 */
public final class ViewCoordinator extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(ViewCoordinator.class);

  /** The time between two steps. */
  public static final long STEP_MILLIS = 250;

  private static final long READ_NANOS = 1_000_000_000L;
  private static final long UNHEARD_NANOS = 10_000_000_000L;
  private static final long STAND_IN_NANOS = 5_000_000_000L;

  /**
   * A minority computes its own view once its set of reachable nodes has been stable for this long.
   */
  private static final long SPLIT_NANOS = 5_000_000_000L;

  /** How long a node that was declared dead waits for a newer view before reusing the old one. */
  private static final long OUTDATED_NANOS = 30_000_000_000L;

  /** How long a node that was declared dead may need to join the view store again. */
  private static final long REJOIN_NANOS = 10_000_000_000L;

  /**
   * How long a node outside the view store may have an older view and keep its slots. Until then,
   * its own view store may still arrive at the same view.
   */
  private static final long BEHIND_NANOS = REJOIN_NANOS + STAND_IN_NANOS;

  /** How far the epoch jumps past a rival's, so that the rival's next views stay behind. */
  private static final long LEAD_EPOCHS = 16;

  /** Number of batches in which a leaving node hands over its slots. */
  private static final int DRAIN_STEPS = 4;

  private static final long DRAIN_NANOS_MAX = 5_000_000_000L;

  /** Receives each new view on the coordinator's event loop. */
  @FunctionalInterface
  public interface Listener {
    /** A view took effect. */
    void onView(@Nullable View previous, View next);

    /** The view no longer holds, so this node must drop its clients until the next one. */
    default void onOutdated() {}

    /** Returns the epoch of each other node's view, as far as known; 0 if it has no view. */
    default Map<String, Long> peerEpochs() {
      return Map.of();
    }

    /** Whether this node can use a stored view. If it cannot, the coordinator stops. */
    default boolean accepts(View stored) {
      return true;
    }
  }

  private final SlotOwners slotOwners;
  private final ViewStore store;
  private final Supplier<GossipLoop.Snapshot> gossip;
  private final Listener listener;
  private final LongSupplier clock;

  /** When each node was last seen DEAD, if that was lately. */
  private final Map<String, Long> deadNanos = new HashMap<>();

  /** Since when each node has had an older view than this one. */
  private final Map<String, Long> behindSinceNanos = new HashMap<>();

  /** The nodes that have begun to hand over their slots. */
  private final Set<String> leaving = new HashSet<>();

  private Map<String, Long> peerEpochs = Map.of();
  private @Nullable Context loop;
  private boolean busy;
  private boolean again;
  private boolean stopped;
  private long readNanos;

  /** The last read or write has not succeeded. */
  private boolean unsure = true;

  private boolean waiting;
  private long storedEpoch;

  /** Since when this node has waited for a view in an empty view store, with a majority. */
  private long emptySinceNanos;

  /** The view store's members at the last read. A merge can change the view but not its epoch. */
  private Set<String> storeMembers = Set.of();

  /** The last time at which no {@linkplain #rivalEpoch rival} had a higher epoch. */
  private long unrivalledNanos;

  private long unheardSinceNanos;
  private boolean overdue;
  private long overdueSinceNanos;
  private Set<String> company = Set.of();
  private long companySinceNanos;
  private int deathsBeforeCompany;
  private @Nullable View stored;
  private boolean outdated;
  private long outdatedSinceNanos;

  /**
   * False once this process has begun to hand over its slots, or has seen a view without itself.
   */
  private boolean mayReclaimSlots = true;

  private @Nullable Promise<Void> drained;
  private int drainShare;
  private long drainSinceNanos;

  /** Creates a coordinator. Deploy it, or call its steps from one thread as the simulator does. */
  public ViewCoordinator(
      SlotOwners slotOwners,
      ViewStore store,
      Supplier<GossipLoop.Snapshot> gossip,
      Listener listener,
      LongSupplier clock) {
    this.slotOwners = slotOwners;
    this.store = store;
    this.gossip = gossip;
    this.listener = listener;
    this.clock = clock;
    readNanos = clock.getAsLong() - READ_NANOS;
    unrivalledNanos = clock.getAsLong();
  }

  @Override
  public Future<?> start() {
    loop = context;
    store.onViewHint(() -> context.runOnContext(v -> read()));
    vertx.setPeriodic(STEP_MILLIS, id -> step());
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    stopped = true;
    return Future.succeededFuture();
  }

  /** Rereads the stored view after this node has discarded its clients. Thread-safe. */
  void reload() {
    Context started = loop;
    if (started != null) {
      started.runOnContext(v -> read());
    }
  }

  /** Checks immediately whether the view must change. Thread-safe. */
  void wake() {
    Context started = loop;
    if (started != null) {
      started.runOnContext(v -> step());
    }
  }

  /** Runs periodic work. Call only on the coordinator's event loop. */
  public void step() {
    long now = clock.getAsLong();
    gossip.get().ids(PeerState.DEAD).forEach(node -> deadNanos.put(node, now));
    deadNanos.values().removeIf(at -> now - at >= REJOIN_NANOS);
    peerEpochs = listener.peerEpochs();
    behindSinceNanos.keySet().removeIf(node -> !isBehind(node));
    peerEpochs.keySet().stream()
        .filter(this::isBehind)
        .forEach(node -> behindSinceNanos.putIfAbsent(node, now));
    unrivalledNanos = rivalEpoch() > slotOwners.epoch() ? unrivalledNanos : now;
    slotOwners.isAnyApart(gossip.get().ids(PeerState.ALIVE).stream().anyMatch(this::isApart));
    if (slotOwners.isOwnSide() && slotOwners.hasMissedViews() && gossip.get().rosterMajority()) {
      // The others may not have heard of its return, so they need not declare it dead again.
      slotOwners.outdate();
      listener.onOutdated();
    }
    if (!isStoreEmpty() || !gossip.get().rosterMajority() || slotOwners.isConfirmed()) {
      emptySinceNanos = now;
    }
    if (isReadDue()) {
      read();
    } else {
      coordinate();
    }
    standAlone();
    drainStep();
  }

  // While the view is unconfirmed, keep polling until the stored view can be adopted again.
  private boolean isReadDue() {
    boolean isNews =
        unsure
            || store.viewEpoch() != storedEpoch
            || !slotOwners.isConfirmed()
            || !storeMembers.equals(store.memberIds());
    return isNews && clock.getAsLong() - readNanos >= READ_NANOS;
  }

  // Both sides of a partition keep running, but the minority writes nothing. Each of its nodes
  // computes the same view from the last stored view and the reachable nodes. That view keeps the
  // old epoch, so the majority's views win when the partition heals. The majority does the same
  // while it cannot write a view, or a dead node's clients would have no owner.
  private void standAlone() {
    GossipLoop.Snapshot now = gossip.get();
    View current = slotOwners.view();
    View base = stored;
    Set<String> reached =
        now.rosterMajority() ? living(now) : now.ids(PeerState.ALIVE, PeerState.SUSPECT);
    long at = clock.getAsLong();
    boolean lone =
        (!now.rosterMajority() || hasEndedNode(current, now))
            && !now.impaired()
            && !stopped
            && drained == null;
    boolean isOutdated = slotOwners.isOutdated();
    // The news of its own death is often the first that a node hears when a partition ends.
    int deaths = slotOwners.timesDeclaredDead();
    if (!lone || !reached.equals(company) || deaths != deathsBeforeCompany) {
      company = lone ? reached : Set.of();
      deathsBeforeCompany = deaths;
      companySinceNanos = at;
      return;
    }
    boolean isSettled = at - companySinceNanos >= SPLIT_NANOS;
    // A node that was declared dead waits for the majority's view, unless it cannot reach them.
    if (!isSettled || current == null || base == null || (isOutdated && now.rosterMajority())) {
      return;
    }
    List<NodeInfo> ownSide =
        base.nodes().stream().filter(node -> reached.contains(node.id())).toList();
    if (ownSide.isEmpty()) {
      // These nodes have only just joined or returned, and nobody else can take their reports.
      ownSide =
          now.members().stream()
              .map(PeerStatus::node)
              .filter(node -> reached.contains(node.id()))
              .toList();
    }
    if (ownSide.isEmpty() || (ownSide.equals(current.nodes()) && !isOutdated)) {
      return;
    }
    now.members().stream()
        .filter(member -> !reached.contains(member.node().id()))
        .forEach(member -> store.memberDead(member.node().id(), member.incarnation()));
    View next = Placement.compute(ownSide, base).withEpoch(base.epoch());
    slotOwners.adoptOwnSide(next);
    LOG.warn(
        "{} epoch={} nodes={}",
        now.rosterMajority()
            ? "continuing without the store"
            : "split: continuing without a majority",
        next.epoch(),
        reached);
    listener.onView(current, next);
  }

  private static Set<String> living(GossipLoop.Snapshot now) {
    return now.ids(PeerState.ALIVE, PeerState.SUSPECT, PeerState.UNREACHABLE);
  }

  private static boolean hasEndedNode(@Nullable View view, GossipLoop.Snapshot now) {
    return view != null
        && now.ids(PeerState.DEAD, PeerState.LEFT).stream().anyMatch(view::contains);
  }

  /** Whether the local view stands in for the one that the majority is about to write. */
  private boolean isAheadOfStore(GossipLoop.Snapshot now) {
    return slotOwners.isOwnSide()
        && !slotOwners.hasMissedViews()
        && now.rosterMajority()
        && hasEndedNode(stored, now);
  }

  /**
   * Hands over this node's slots in batches, so that the new owners load the clients gradually
   * while this node still forwards their beats. Thread-safe.
   *
   * @return a future that completes when no slots remain, no node can take them, or {@link
   *     #DRAIN_NANOS_MAX} have passed
   */
  Future<Void> drain() {
    Context started = loop;
    Promise<Void> end = Promise.promise();
    if (started == null) {
      end.complete();
    } else {
      started.runOnContext(v -> drain(end));
    }
    return end.future();
  }

  /** Starts draining on the coordinator's event loop, and completes the promise there. */
  public void drain(Promise<Void> end) {
    drained = end;
    mayReclaimSlots = false;
    drainSinceNanos = clock.getAsLong();
    drainShare = (owned() + DRAIN_STEPS - 1) / DRAIN_STEPS;
    drainStep();
  }

  private void drainStep() {
    Promise<Void> end = drained;
    if (end == null || (busy && !isDrainOverdue())) {
      return;
    }
    View current = slotOwners.view();
    int own = owned();
    Set<String> successors = current == null ? Set.of() : successors(current);
    if (current == null || own == 0 || successors.isEmpty() || isDrainOverdue()) {
      drained = null;
      LOG.info("drained slots-left={}", own);
      end.complete();
    } else if (store.isUsable()) {
      int keep = Math.max(0, own - drainShare);
      write(Placement.giveUp(current, slotOwners.selfId(), keep, successors));
    }
  }

  private boolean isDrainOverdue() {
    return clock.getAsLong() - drainSinceNanos >= DRAIN_NANOS_MAX;
  }

  private int owned() {
    return (int) ownSlots().count();
  }

  private IntStream ownSlots() {
    return IntStream.range(0, Slots.COUNT).filter(slotOwners::isMine);
  }

  /**
   * The other ALIVE nodes in the view that stay. Empty while this node is impaired or lacks a
   * majority.
   */
  private Set<String> successors(View current) {
    GossipLoop.Snapshot now = gossip.get();
    Set<String> successors = new HashSet<>();
    if (now.impaired() || !now.rosterMajority()) {
      return successors;
    }
    for (PeerStatus member : now.members()) {
      if (member.state() == PeerState.ALIVE) {
        successors.add(member.node().id());
      }
    }
    successors.remove(slotOwners.selfId());
    successors.removeAll(leaving);
    successors.retainAll(current.nodes().stream().map(NodeInfo::id).toList());
    return successors;
  }

  /** Reads the stored view. Call only on the coordinator's event loop. */
  public void read() {
    if (stopped || !store.isUsable()) {
      return;
    }
    if (busy) {
      again = true;
      return;
    }
    busy = true;
    unsure = true;
    readNanos = clock.getAsLong();
    storeMembers = new HashSet<>(store.memberIds());
    int timesDeclaredDead = slotOwners.timesDeclaredDead();
    store
        .readView()
        .onComplete(result -> {
          busy = false;
          stopped |= result.succeeded() && !result.result().map(listener::accepts).orElse(true);
          // Discard a read that started before this node was declared dead: it came from the
          // old view store.
          if (result.succeeded()
              && !stopped
              && timesDeclaredDead == slotOwners.timesDeclaredDead()) {
            unsure = false;
            storedEpoch = result.result().map(View::epoch).orElse(0L);
            result.result().ifPresentOrElse(this::adopt, slotOwners::onEmptyStore);
            coordinate();
          }
          if (again) {
            again = false;
            read();
          }
        });
  }

  private void adopt(View next) {
    View previous = slotOwners.view();
    boolean newer = previous == null || next.epoch() > previous.epoch();
    if (newer || (next.epoch() == Objects.requireNonNull(previous).epoch() && isNewsAgain(next))) {
      noteLeaving(stored, next);
      stored = next;
      mayReclaimSlots &= next.contains(slotOwners.selfId());
      slotOwners.adopt(next);
      LOG.info(
          "view epoch={} nodes={}", next.epoch(), next.nodes().stream().map(NodeInfo::id).toList());
      listener.onView(previous, next);
    } else if (previous != null && next.epoch() < previous.epoch() && isNewsAgain(next)) {
      // The others have restarted without this node, and count from 1. It would never follow them.
      write(next.withEpoch(previous.epoch() + 1));
    } else if (previous != null
        && next.epoch() == previous.epoch()
        && slotOwners.isConfirmed()
        && !next.equals(previous)) {
      // Two view stores have merged, and each had counted to this epoch.
      unsure = true;
      if (gossip.get().rosterMajority()) {
        write(next.withEpoch(next.epoch() + 1));
      }
    }
  }

  /** Nodes that stop together would otherwise pass their slots back and forth. */
  private void noteLeaving(@Nullable View before, View next) {
    if (before == null || !before.nodes().equals(next.nodes())) {
      leaving.clear();
      return;
    }
    // Among the same nodes, a slot moves only when its owner gives it up.
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      if (before.owners()[slot] != next.owners()[slot]) {
        leaving.add(before.owner(slot).id());
      }
    }
  }

  // After a partition, a stored view with the same epoch applies again. A node that was declared
  // dead first waits for a newer one, because the old view may come from the minority's view store,
  // which is about to be discarded. That cannot be so if all its nodes are in this view store.
  private boolean isNewsAgain(View view) {
    boolean since = outdated;
    outdated = slotOwners.hasMissedViews();
    if (!since || !outdated) {
      outdatedSinceNanos = clock.getAsLong();
    }
    boolean isOnlyStore =
        store.memberIds().containsAll(view.nodes().stream().map(NodeInfo::id).toList());
    boolean waited =
        !outdated || isOnlyStore || clock.getAsLong() - outdatedSinceNanos >= OUTDATED_NANOS;
    return !slotOwners.isConfirmed()
        && gossip.get().rosterMajority()
        && !isAheadOfStore(gossip.get())
        && waited;
  }

  private void coordinate() {
    GossipLoop.Snapshot now = gossip.get();
    if (busy || stopped || !store.isUsable() || now.impaired() || !now.rosterMajority()) {
      return;
    }
    boolean isUnconfirmed = slotOwners.view() != null && !slotOwners.isConfirmed();
    if ((isUnconfirmed && !isAheadOfStore(now) && !isViewLost(now)) || isStranger(now.members())) {
      return;
    }
    int rank = rank(now.members());
    if (rank < 0) {
      waiting = false;
      overdue = false;
      return;
    }
    View current = isUnconfirmed ? stored : slotOwners.view();
    List<NodeInfo> wanted = wanted(now.members(), current);
    // Also update a view store that lost its data or was merged from a minority.
    boolean isOutranked =
        clock.getAsLong() - unrivalledNanos >= REJOIN_NANOS && rivalEpoch() > slotOwners.epoch();
    boolean known = current != null && storedEpoch >= current.epoch() && !isOutranked;
    if (wanted.isEmpty() || (known && wanted.equals(Objects.requireNonNull(current).nodes()))) {
      overdue = false;
      return;
    }
    if (!overdue) {
      overdue = true;
      overdueSinceNanos = clock.getAsLong();
    }
    // The coordinator writes immediately. Its view store may be unavailable, so the others step in
    // by rank. All compute the same view, and the first write wins.
    if (clock.getAsLong() - overdueSinceNanos < rank * STAND_IN_NANOS) {
      return;
    }
    View next = Placement.compute(wanted, current).withFormatLevel(slotOwners.formatLevel());
    write(isOutranked ? next.withEpoch(Math.max(next.epoch(), rivalEpoch() + LEAD_EPOCHS)) : next);
  }

  /**
   * Returns the highest epoch of a live node outside this view store, or 0 if most live nodes are
   * not in this store. A node that Hazelcast has dropped writes views of its own. If those won, the
   * node that has the fewest reports would judge all clients.
   */
  private long rivalEpoch() {
    Set<String> living = living(gossip.get());
    if (2 * living.stream().filter(store.memberIds()::contains).count() <= living.size()) {
      return 0;
    }
    return living.stream()
        .filter(this::isOutsideStore)
        .mapToLong(node -> peerEpochs.getOrDefault(node, 0L))
        .max()
        .orElse(0);
  }

  /** True if the view store is empty, and no other one seems to have a view either. */
  private boolean isViewLost(GossipLoop.Snapshot now) {
    boolean hasWaited = clock.getAsLong() - emptySinceNanos >= OUTDATED_NANOS;
    return isStoreEmpty()
        && (store.memberIds().containsAll(living(now))
            || (hasWaited && peerEpochs.values().stream().noneMatch(epoch -> epoch > usedEpoch())));
  }

  private boolean isStoreEmpty() {
    return storedEpoch == 0 && store.isUsable();
  }

  /**
   * True if other nodes share the view store but gossip reaches none of them. This node must not
   * overwrite their view.
   */
  private boolean isStranger(List<PeerStatus> members) {
    Set<String> others = new HashSet<>(store.memberIds());
    others.remove(slotOwners.selfId());
    return !others.isEmpty()
        && members.stream()
            .filter(member -> member.state() != PeerState.DEAD)
            .noneMatch(member -> others.contains(member.node().id()));
  }

  private void write(View next) {
    busy = true;
    store
        .writeView(storedEpoch, next)
        .onComplete(result -> {
          busy = false;
          if (result.succeeded() && result.result()) {
            storedEpoch = next.epoch();
            adopt(next);
          } else {
            if (result.failed()) {
              LOG.warn("view epoch={} not written: {}", next.epoch(), result.cause().toString());
            }
            unsure = true;
            readNanos = clock.getAsLong() - READ_NANOS;
          }
        });
  }

  /** Number of ALIVE nodes with a lower id than this one; -1 if this node is not ALIVE. */
  private int rank(List<PeerStatus> members) {
    int rank = 0;
    for (PeerStatus member : members) {
      if (member.node().id().equals(slotOwners.selfId())) {
        return member.state() == PeerState.ALIVE ? rank : -1;
      }
      // A node that is not yet back in the view store cannot write, so nobody waits for it.
      rank += member.state() == PeerState.ALIVE && !isRejoining(member.node().id()) ? 1 : 0;
    }
    return -1;
  }

  /** The lowest id among ALIVE nodes, or null if there is none. */
  public static @Nullable String coordinator(List<PeerStatus> members) {
    for (PeerStatus member : members) {
      if (member.state() == PeerState.ALIVE) {
        return member.node().id();
      }
    }
    return null;
  }

  /**
   * Whether a node lacks the view, and cannot read it until it is back in the view store. Nobody
   * would judge its slots till then.
   */
  private boolean isRejoining(String node) {
    Long sinceNanos = behindSinceNanos.get(node);
    boolean lacksView =
        deadNanos.containsKey(node)
            || (sinceNanos != null && clock.getAsLong() - sinceNanos >= BEHIND_NANOS);
    // An outsider stays out at once, or coordinators would undo each other's views. Whatever view
    // it has, it cannot fetch the clients that only this node has.
    return isOutsider(node) || (lacksView && isOutsideStore(node));
  }

  /** Whether a node may have reports that this one lacks, or refuses them for its older view. */
  private boolean isApart(String node) {
    Long sinceNanos = behindSinceNanos.get(node);
    return isOutsider(node)
        || (sinceNanos != null
            && peerEpochs.getOrDefault(node, 0L) > 0
            && clock.getAsLong() - sinceNanos >= 2 * READ_NANOS);
  }

  /** Whether a node is neither in the view nor in the view store. */
  private boolean isOutsider(String node) {
    View current = slotOwners.view();
    return current != null && !current.contains(node) && isOutsideStore(node);
  }

  private boolean isOutsideStore(String node) {
    Set<String> inStore = store.memberIds();
    return !inStore.isEmpty() && !inStore.contains(node);
  }

  private boolean isBehind(String node) {
    return peerEpochs.getOrDefault(node, Long.MAX_VALUE) < usedEpoch();
  }

  /** The epoch that this node tells the others. */
  private long usedEpoch() {
    return slotOwners.isOutdated() ? 0 : slotOwners.epoch();
  }

  // A node that keeps pausing gets no slots.
  // A silent node keeps its slots until it is DEAD. Just after startup, gossip may not know every
  // node in the view yet. Those nodes keep their slots for a while, counted from when this node
  // first found them missing.
  private List<NodeInfo> wanted(List<PeerStatus> members, @Nullable View current) {
    Map<String, NodeInfo> before = new HashMap<>();
    if (current != null) {
      current.nodes().forEach(node -> before.put(node.id(), node));
    }
    TreeMap<String, NodeInfo> wanted = new TreeMap<>();
    long now = clock.getAsLong();
    for (PeerStatus member : members) {
      NodeInfo known = before.remove(member.node().id());
      if (member.pausing()) {
        continue;
      }
      switch (member.state()) {
        case ALIVE -> {
          if (!isRejoining(member.node().id())) {
            wanted.put(member.node().id(), member.node());
          }
        }
        case SUSPECT, UNREACHABLE -> {
          if (known != null) {
            wanted.put(known.id(), known);
          }
        }
        case DEAD, LEFT -> {}
      }
    }
    if (mayReclaimSlots && current != null && wanted.size() > 1 && ownSlots().findAny().isEmpty()) {
      // It has drained and restarted within one view. Only a node that joins is given slots.
      wanted.remove(slotOwners.selfId());
    }
    if (!waiting) {
      unheardSinceNanos = now;
    }
    waiting = !before.isEmpty();
    if (now - unheardSinceNanos < UNHEARD_NANOS) {
      wanted.putAll(before);
    }
    return wanted.values().stream()
        .filter(node -> node.formats().reads(slotOwners.formatLevel()))
        .toList();
  }
}
