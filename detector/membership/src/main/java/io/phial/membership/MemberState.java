package io.phial.membership;

/** The state of a node as seen by another node. */
public enum MemberState {
  /** The node sends beats, or an observer vouches for it. */
  ALIVE,
  /** An observer accuses the node, but too few others have confirmed it. */
  SUSPECT,
  /** The node is silent or lossy, as enough observers agree, or it keeps pausing. */
  UNREACHABLE,
  /** The node has failed. It can return only with a higher incarnation. */
  DEAD,
  /** The node said goodbye. */
  LEFT
}
