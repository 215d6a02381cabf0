package io.phial.node.gossip;

import io.phial.membership.net.GossipLoop;

/** What gossip knows about the nodes right now. Thread-safe; never blocks. */
public interface MembershipSource {
  /** All nodes. */
  GossipLoop.Snapshot all();

  /** The nodes that share view and clients with this one: only itself without Hazelcast. */
  GossipLoop.Snapshot sharing();
}
