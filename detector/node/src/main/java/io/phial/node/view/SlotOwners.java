package io.phial.node.view;

import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's current view, which maps slots to owners. The view coordinator writes it and
 * any thread may read it. A lookup costs one volatile read.
 */
public final class SlotOwners {
  /** The origin of the current view. */
  enum Source {
    /** Read from the view store, so no other node judges the clients in this node's slots. */
    STORE,
    /**
     * Computed during a partition from the last stored view, with the same epoch and only the
     * reachable nodes.
     */
    OWN_SIDE,
    /** This node was declared dead and has missed newer views. */
    OUTDATED
  }

  private record Held(View view, Source source) {}

  private record Reach(GossipLoop.Snapshot snapshot, List<NodeInfo> nodes, boolean isAll) {}

  private final String selfId;
  private volatile @Nullable Reach reach;
  private volatile @Nullable Held held;
  private volatile int timesDeclaredDead;
  private volatile boolean hasMissedViews;
  private volatile boolean isStoreNew;
  private volatile boolean isAnyApart;
  private volatile BooleanSupplier isRejoining = () -> false;
  private volatile Supplier<Set<String>> unmergedNodes = Set::of;
  private volatile int firstFormatLevel = FormatLevels.SUPPORTED.lowest();

  public SlotOwners(String selfId) {
    this.selfId = selfId;
  }

  /** The current view, or null before the first one. */
  public @Nullable View view() {
    Held current = held;
    return current == null ? null : current.view();
  }

  /** True while the current view comes from the view store. */
  public boolean isConfirmed() {
    Held current = held;
    return current != null && current.source() == Source.STORE;
  }

  /**
   * Sets what tells whether states from the other side of a healed partition are still missing.
   *
   * @param isRejoining whether this node still waits for some
   * @param unmergedNodes whose states it lacks, even after that wait
   */
  public void followMerges(BooleanSupplier isRejoining, Supplier<Set<String>> unmergedNodes) {
    this.isRejoining = isRejoining;
    this.unmergedNodes = unmergedNodes;
  }

  /** True if the view is confirmed, and no node that was away may know more about the clients. */
  public boolean isSettled() {
    return isConfirmed() && !isRejoining.getAsBoolean();
  }

  /** True while this side of a partition uses a locally computed view. */
  public boolean isOwnSide() {
    Held current = held;
    return current != null && current.source() == Source.OWN_SIDE;
  }

  /** True if this node was declared dead, so other nodes may now own its slots. */
  public boolean isOutdated() {
    Held current = held;
    return current != null && current.source() == Source.OUTDATED;
  }

  /** True if this node was declared dead after its last stored view, even if it went on alone. */
  boolean hasMissedViews() {
    return hasMissedViews;
  }

  /** How many times this node was declared dead. Used to discard replies to earlier requests. */
  public int timesDeclaredDead() {
    return timesDeclaredDead;
  }

  /** The current view's epoch; 0 before the first view. */
  public long epoch() {
    View current = view();
    return current == null ? 0 : current.epoch();
  }

  /**
   * The cluster's format level. Ask here before writing anything that needs a level above the
   * lowest. Before the first view, it is the level at which this node would start a cluster.
   */
  public int formatLevel() {
    View current = view();
    return current == null ? firstFormatLevel : current.formatLevel();
  }

  /** True if this node has found the view store without a view, so no other node was running. */
  public boolean isStoreNew() {
    return isStoreNew;
  }

  /** Sets whether a live node keeps an older view, or is neither in the view nor in its store. */
  void isAnyApart(boolean value) {
    isAnyApart = value;
  }

  void onEmptyStore() {
    isStoreNew = true;
  }

  void startAtFormatLevel(int level) {
    firstFormatLevel = level;
  }

  public synchronized void adopt(View next) {
    hasMissedViews = false;
    held = new Held(next, Source.STORE);
  }

  /** Adopts a view computed by this side of a partition. */
  public void adoptOwnSide(View next) {
    held = new Held(next, Source.OWN_SIDE);
  }

  /**
   * Marks the view as outdated after this node was declared dead. It must be reread from the view
   * store.
   */
  public synchronized void outdate() {
    timesDeclaredDead++;
    Held current = held;
    if (current != null) {
      hasMissedViews = true;
      held = new Held(current.view(), Source.OUTDATED);
    }
  }

  /** The owner of a slot, or null before the first view. */
  public @Nullable NodeInfo ownerOf(int slot) {
    View current = view();
    return current == null ? null : current.owner(slot);
  }

  public boolean isMine(int slot) {
    NodeInfo owner = ownerOf(slot);
    return owner != null && owner.id().equals(selfId);
  }

  public String selfId() {
    return selfId;
  }

  /**
   * Returns whether another node may know better what became of a client. A verdict is final only
   * if no larger side exists, no other node judges the client, and every node of the view is in
   * reach and has passed on what it did while it was not. A partial one is still published, because
   * this may be the only node that can judge.
   *
   * @param mayBePartitioned this node has not heard the client since it lost another node
   */
  public boolean isPartial(GossipLoop.Snapshot now, boolean mayBePartitioned) {
    View current = view();
    boolean isWhole =
        current == null
            || (isSettled()
                && reachesAll(now, current)
                && unmergedNodes.get().stream().noneMatch(current::contains));
    return mayBePartitioned || isAnyApart || !now.majority() || now.shutOut() || !isWhole;
  }

  /** Each verdict asks this, so the last answer is kept. */
  private boolean reachesAll(GossipLoop.Snapshot now, View current) {
    Reach last = reach;
    if (last == null || !last.snapshot.equals(now) || !last.nodes.equals(current.nodes())) {
      Set<String> reached = now.ids(PeerState.ALIVE, PeerState.SUSPECT);
      last =
          new Reach(
              now,
              current.nodes(),
              current.nodes().stream().allMatch(it -> reached.contains(it.id())));
      reach = last;
    }
    return last.isAll;
  }
}
