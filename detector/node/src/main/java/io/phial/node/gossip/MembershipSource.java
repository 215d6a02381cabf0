package io.phial.node.gossip;

import io.phial.membership.net.GossipLoop;

/** What gossip knows about the nodes right now. Thread-safe; never blocks. */
public interface MembershipSource {
  /** All nodes. */
  GossipLoop.Snapshot all();

  /** The nodes that share view and clients with this one: only itself without Hazelcast. */
  GossipLoop.Snapshot sharing();

  /** Whether this node was told to join another one, even if that name has no address yet. */
  default boolean hasOtherSeeds() {
    return false;
  }
}
