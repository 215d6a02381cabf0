package io.phial.membership.gossip;

import io.phial.Endpoint;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;

/**
 * The outputs of a {@link GossipProtocol}. Called synchronously; implementations must not call back
 * into it.
 */
public interface GossipActions {
  /** Sends a frame as one datagram; may be lost. */
  void datagram(Endpoint to, Frame frame);

  /** Sends a frame that may exceed a datagram, over a connection; best effort. */
  void stream(Endpoint to, Frame frame);

  /**
   * Tries to connect to a node's gossip port now; the answer comes back by {@link
   * GossipProtocol#onProbe}.
   */
  void probe(String nodeId, Endpoint to);

  /**
   * Sets the nodes that this node observes, or all in a small cluster. The transport keeps a
   * connection open to each, to notice a crash immediately ({@link
   * GossipProtocol#onConnectionLost}).
   */
  void observe(java.util.Map<String, Endpoint> subjects);

  /** Publishes a change. */
  void event(PeerEvent event);

  /**
   * Reports that a starting node claimed an id that is in use.
   *
   * @param holder the live node that has the id
   * @param claimant the node that claimed it from another address
   */
  default void idTaken(NodeInfo holder, NodeInfo claimant) {}
}
