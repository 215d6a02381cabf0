package io.phial.core.placement;

import static io.phial.common.Bounds.check;

import io.phial.common.Xxh64;
import io.phial.membership.wire.NodeInfo;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assigns slots to nodes by weighted rendezvous hashing with bounded load. The same nodes and
 * previous view produce the same view on every machine.
 */
/*
 * Every node draws an exponential variate for every slot, with its capacity as the rate. The
 * smallest draw wins, so nodes win in proportion to their capacity (Schindelhauer and Schomaker,
 * SPAA 2005). A draw depends only on the node and the slot. When a node joins, leaves or changes
 * capacity, only the slots it wins or loses move. A slot keeps its owner unless that owner changed
 * or a changed node has a better draw.
 *
 * Bounded load (Mirrokni, Thorup, Zadimoghaddam, SODA 2018): no node owns more than 1.25 times its
 * share. A node over the bound gives its worst-drawn slots to the best nodes with room. There is
 * always room, because the bounds add up to 1.25 times all slots. Small clusters do not reach the
 * bound: with 3 nodes the share is 1365 and the standard deviation is 30.
 *
 * Zones: a departing node's slots go to other zones as long as those have room. A zone often fails
 * node by node, and its clients should be taken over only once. Any node may inherit from a node
 * without a zone. Zones have no other effect, so every node keeps its share and a join moves only
 * the new node's slots.
 *
 * StrictMath gives the same logarithm on every JVM. The cost is 4096 draws per node, about 1 ms for
 * 10 nodes. With hundreds of nodes, do not run this on an event loop.
 */
public final class Placement {
  /** Maximum cluster size. */
  public static final int NODES_MAX = 1024;

  /** The most slots a node may own, as a multiple of its fair share. */
  public static final double LOAD_MAX = 1.25;

  private final List<NodeInfo> nodes;
  private final double[][] draws;
  private final int[] bounds;
  private final int[] loads;
  private final short[] owners = new short[Slots.COUNT];

  private Placement(List<NodeInfo> nodes) {
    this.nodes = nodes;
    draws = new double[nodes.size()][Slots.COUNT];
    bounds = new int[nodes.size()];
    loads = new int[nodes.size()];
    long capacity = nodes.stream().mapToLong(NodeInfo::capacity).sum();
    for (int n = 0; n < nodes.size(); n++) {
      NodeInfo node = nodes.get(n);
      bounds[n] = bound(node, capacity);
      drawAll(node, draws[n]);
    }
  }

  /**
   * Computes the owners of all slots.
   *
   * <p>A departed node's slots go to nodes in other zones as long as those have room.
   *
   * @param nodes the nodes that take part, in any order
   * @param previous the current view, or null if there is none
   * @return a view with the epoch after the previous one (1 for the first)
   * @throws IllegalArgumentException when there are no nodes, more than {@value #NODES_MAX}, two
   *     with one id, or a capacity outside of 1 to 1000
   */
  public static View compute(List<NodeInfo> nodes, @Nullable View previous) {
    List<NodeInfo> sorted = nodes.stream().sorted(Comparator.comparing(NodeInfo::id)).toList();
    checkNodes(sorted);
    Placement placement = new Placement(sorted);
    placement.place(previous);
    placement.shed();
    return previous == null
        ? new View(1, sorted, placement.owners)
        : new View(previous.epoch() + 1, sorted, placement.owners, previous.formatLevel());
  }

  /**
   * Moves slots away from a node that is about to leave, starting with its worst draws. Each slot
   * goes to the successor with the best draw that has room, preferably in another zone. It
   * therefore does not move again when the node leaves. Other nodes keep their slots.
   *
   * @param previous the current view
   * @param nodeId the leaving node; must be in the view
   * @param keep maximum number of slots it keeps, 0 to {@value Slots#COUNT}
   * @param successors nodes that may receive slots; ids outside the view are ignored
   * @return a view of the same nodes with the next epoch
   * @throws IllegalArgumentException when the node is not in the view or there is no successor
   */
  public static View giveUp(View previous, String nodeId, int keep, Set<String> successors) {
    int giver = indexOf(previous.nodes(), nodeId);
    if (giver < 0 || keep < 0 || keep > Slots.COUNT) {
      throw new IllegalArgumentException(
          "node must be in the view and keep must be 0 to 4096, was " + nodeId + " " + keep);
    }
    Placement placement = new Placement(previous.nodes());
    placement.take(previous);
    placement.boundSuccessors(giver, keep, successors);
    if (placement.loads[giver] > keep) {
      placement.shed(giver, placement.nodes.get(giver).zone());
    }
    return new View(
        previous.epoch() + 1, previous.nodes(), placement.owners, previous.formatLevel());
  }

  private void take(View previous) {
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      owners[slot] = previous.owners()[slot];
      loads[owners[slot]]++;
    }
  }

  /** Recomputes the load bounds as if the cluster consisted of the successors only. */
  private void boundSuccessors(int giver, int keep, Set<String> successors) {
    long capacity = 0;
    for (int n = 0; n < bounds.length; n++) {
      bounds[n] = 0;
      capacity += isSuccessor(n, giver, successors) ? nodes.get(n).capacity() : 0;
    }
    check(capacity > 0, "successors", "nodes of the view", successors);
    for (int n = 0; n < bounds.length; n++) {
      if (isSuccessor(n, giver, successors)) {
        bounds[n] = bound(nodes.get(n), capacity);
      }
    }
    bounds[giver] = keep;
  }

  private boolean isSuccessor(int node, int giver, Set<String> successors) {
    return node != giver && successors.contains(nodes.get(node).id());
  }

  private static int bound(NodeInfo node, long capacity) {
    return (int) Math.ceil(LOAD_MAX * Slots.COUNT * node.capacity() / capacity);
  }

  private static void checkNodes(List<NodeInfo> sorted) {
    check(!sorted.isEmpty() && sorted.size() <= NODES_MAX, "nodes", "1 to 1024", sorted.size());
    for (int n = 0; n < sorted.size(); n++) {
      NodeInfo node = sorted.get(n);
      int capacity = node.capacity();
      check(capacity >= 1 && capacity <= 1000, "capacity", "1 to 1000", capacity);
      if (n > 0 && sorted.get(n - 1).id().equals(node.id())) {
        throw new IllegalArgumentException("duplicate node id " + node.id());
      }
    }
  }

  private static void drawAll(NodeInfo node, double[] row) {
    long seed = Slots.hash64(node.id());
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      long bits = Xxh64.mix(seed ^ Xxh64.mix(slot + 1L));
      double uniform = ((bits >>> 11) + 0.5) * 0x1p-53;
      row[slot] = -StrictMath.log(uniform) / node.capacity();
    }
  }

  private void place(@Nullable View previous) {
    int[] successors = successors(previous);
    boolean[] changed = changed(previous);
    BitSet orphans = new BitSet(Slots.COUNT);
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      int owner = previous == null ? -1 : successors[previous.owners()[slot]];
      if (previous != null && owner < 0 && !previous.owner(slot).zone().isEmpty()) {
        orphans.set(slot);
        continue;
      }
      boolean free = owner < 0 || changed[owner];
      for (int n = 0; n < nodes.size(); n++) {
        boolean candidate = free || changed[n];
        if (candidate && (owner < 0 || draws[n][slot] < draws[owner][slot])) {
          owner = n;
        }
      }
      owners[slot] = (short) owner;
      loads[owner]++;
    }
    // Assign orphaned slots last, once it is clear which nodes have room.
    orphans.stream().forEach(slot -> inherit(slot, previous));
  }

  private void inherit(int slot, @Nullable View previous) {
    int successor = bestWithRoom(slot, previous == null ? "" : previous.owner(slot).zone());
    owners[slot] = (short) successor;
    loads[successor]++;
  }

  /** Maps each node of the previous view to its new index, or -1. */
  private int[] successors(@Nullable View previous) {
    if (previous == null) {
      return new int[0];
    }
    int[] successors = new int[previous.nodes().size()];
    for (int p = 0; p < successors.length; p++) {
      successors[p] = indexOf(nodes, previous.nodes().get(p).id());
    }
    return successors;
  }

  /** Marks the nodes that are new or whose capacity changed. */
  private boolean[] changed(@Nullable View previous) {
    boolean[] changed = new boolean[nodes.size()];
    for (int n = 0; n < changed.length; n++) {
      int before = previous == null ? -1 : indexOf(previous.nodes(), nodes.get(n).id());
      changed[n] =
          previous == null
              || before < 0
              || previous.nodes().get(before).capacity() != nodes.get(n).capacity();
    }
    return changed;
  }

  private static int indexOf(List<NodeInfo> nodes, String id) {
    for (int n = 0; n < nodes.size(); n++) {
      if (nodes.get(n).id().equals(id)) {
        return n;
      }
    }
    return -1;
  }

  private void shed() {
    for (int n = 0; n < loads.length; n++) {
      if (loads[n] > bounds[n]) {
        shed(n, "");
      }
    }
  }

  private void shed(int node, String avoidedZone) {
    Integer[] slots = new Integer[loads[node]];
    int count = 0;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      if (owners[slot] == node) {
        slots[count++] = slot;
      }
    }
    Arrays.sort(slots, Comparator.comparingDouble((Integer slot) -> -draws[node][slot]));
    for (int i = 0; loads[node] > bounds[node]; i++) {
      int successor = bestWithRoom(slots[i], avoidedZone);
      owners[slots[i]] = (short) successor;
      loads[node]--;
      loads[successor]++;
    }
  }

  /** Returns the best node with room, preferring nodes outside the avoided zone. */
  private int bestWithRoom(int slot, String avoidedZone) {
    int best = -1;
    int elsewhere = -1;
    for (int n = 0; n < loads.length; n++) {
      if (loads[n] >= bounds[n]) {
        continue;
      }
      if (best < 0 || draws[n][slot] < draws[best][slot]) {
        best = n;
      }
      boolean other = !avoidedZone.isEmpty() && !nodes.get(n).zone().equals(avoidedZone);
      if (other && (elsewhere < 0 || draws[n][slot] < draws[elsewhere][slot])) {
        elsewhere = n;
      }
    }
    if (best < 0) {
      throw new IllegalStateException("no room: slots=" + Slots.COUNT + " nodes=" + loads.length);
    }
    return elsewhere < 0 ? best : elsewhere;
  }
}
