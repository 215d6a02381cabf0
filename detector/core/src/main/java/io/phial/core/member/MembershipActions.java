package io.phial.core.member;

import io.phial.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;

/**
 * The outputs of a {@link Membership}. Called synchronously; implementations must not call back
 * into it.
 */
public interface MembershipActions {
  /** Sends a frame as one datagram; may be lost. */
  void datagram(Endpoint to, Frame frame);

  /** Sends a frame that may exceed a datagram, over a connection; best effort. */
  void stream(Endpoint to, Frame frame);

  /**
   * Tries to connect to a node's gossip port now; the answer comes back by {@link
   * Membership#onProbe}.
   */
  void probe(String nodeId, Endpoint to);

  /**
   * Sets the nodes that this node observes. The transport keeps a connection open to each, to
   * notice a crash immediately ({@link Membership#onConnectionLost}).
   */
  void observe(java.util.Map<String, Endpoint> subjects);

  /** Publishes a change. */
  void event(MemberEvent event);

  /**
   * Reports that a starting node claimed an id that is in use.
   *
   * @param holder the live node that has the id
   * @param claimant the node that claimed it from another address
   */
  default void idTaken(NodeInfo holder, NodeInfo claimant) {}
}
