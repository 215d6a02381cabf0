package io.phial.membership.gossip;

/**
 * The state of a node as seen by another node. The public {@code MemberState} has the same
 * constants.
 */
public enum PeerState {
  /** The node sends beats, or an observer vouches for it. */
  ALIVE,
  /** An observer accuses the node, but too few others have confirmed it. */
  SUSPECT,
  /**
   * The node answers no ping, loses most beats, or keeps pausing. It may be cut off, and still run.
   */
  UNREACHABLE,
  /** The node has failed. It can return only with a higher incarnation. */
  DEAD,
  /** The node said goodbye. */
  LEFT
}
