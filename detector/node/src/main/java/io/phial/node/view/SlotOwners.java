package io.phial.node.view;

import io.phial.core.member.MemberState;
import io.phial.core.member.PartitionTracker;
import io.phial.core.placement.View;
import io.phial.core.wire.NodeInfo;
import io.phial.node.gossip.GossipLoop;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The view in force on this node: who owns which slot. Written by the view coordinator, read from
 * any thread; a beat costs one volatile read here.
 */
public final class SlotOwners {
  /** Where the view in force comes from. */
  enum Source {
    /** From the store: nobody else judges the clients of this node's slots. */
    STORE,
    /**
     * This side of a split computed it for itself from the last one of the store: the same epoch,
     * the nodes that are in reach.
     */
    OWN_SIDE,
    /** This node was held dead; the cluster has gone on with views that it has not seen. */
    OUTDATED
  }

  private record Held(View view, Source source) {}

  private final String selfId;
  private volatile @Nullable Held held;
  private volatile int life;

  public SlotOwners(String selfId) {
    this.selfId = selfId;
  }

  /** The view in force, or null before the first one. */
  public @Nullable View view() {
    Held current = held;
    return current == null ? null : current.view();
  }

  /** True while the view in force is the store's. */
  public boolean isConfirmed() {
    Held current = held;
    return current != null && current.source() == Source.STORE;
  }

  /** True while this side of a split goes on with a view of its own. */
  public boolean isOwnSide() {
    Held current = held;
    return current != null && current.source() == Source.OWN_SIDE;
  }

  /** True when others may own this node's slots by now, because it was held dead. */
  public boolean isOutdated() {
    Held current = held;
    return current != null && current.source() == Source.OUTDATED;
  }

  /** How often this node was held dead; what was asked in an earlier life is not for this one. */
  public int life() {
    return life;
  }

  /** Epoch of the view in force; 0 before the first one. */
  public long epoch() {
    View current = view();
    return current == null ? 0 : current.epoch();
  }

  public void adopt(View next) {
    held = new Held(next, Source.STORE);
  }

  /** Takes a view that only this side of a split knows. */
  public void adoptOwnSide(View next) {
    held = new Held(next, Source.OWN_SIDE);
  }

  /** This node was held dead: whom the view names must be asked of the store first. */
  public synchronized void outdate() {
    life++;
    Held current = held;
    if (current != null) {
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

  /** How sure this node can be of a verdict that it gives now. */
  public PartitionTracker.Footing footing(GossipLoop.Snapshot now) {
    View current = view();
    Set<String> reached = now.ids(MemberState.ALIVE, MemberState.SUSPECT);
    return new PartitionTracker.Footing(
        now.majority() && !now.shutOut(),
        current == null || isConfirmed(),
        current == null || current.nodes().stream().allMatch(node -> reached.contains(node.id())));
  }
}
