package io.phial.core.placement;

import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes and slot owners of one epoch. Callers must not modify the array.
 *
 * @param epoch grows by one with every change
 * @param nodes the nodes that take part, sorted by id
 * @param owners for each of the 4096 slots the index into {@code nodes} of its owner
 * @param formatLevel the level of the formats that nodes may write
 */
public record View(long epoch, List<NodeInfo> nodes, short[] owners, int formatLevel) {
  /** A view at the lowest format level of this version. */
  public View(long epoch, List<NodeInfo> nodes, short[] owners) {
    this(epoch, nodes, owners, FormatLevels.SUPPORTED.lowest());
  }

  /** The node that judges the clients of a slot. */
  public NodeInfo owner(int slot) {
    return nodes.get(owners[slot]);
  }

  /** Returns whether a node takes part. */
  public boolean contains(String nodeId) {
    return nodes.stream().anyMatch(node -> node.id().equals(nodeId));
  }

  /** Returns a copy with the given epoch. */
  public View withEpoch(long other) {
    return new View(other, nodes, owners, formatLevel);
  }

  /** Returns a copy with the given format level. */
  public View withFormatLevel(int other) {
    return new View(epoch, nodes, owners, other);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof View view
        && epoch == view.epoch
        && formatLevel == view.formatLevel
        && nodes.equals(view.nodes)
        && Arrays.equals(owners, view.owners);
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(epoch) + Arrays.hashCode(owners);
  }

  @Override
  public String toString() {
    return "View[epoch=" + epoch + ", nodes=" + nodes.stream().map(NodeInfo::id).toList() + "]";
  }
}
