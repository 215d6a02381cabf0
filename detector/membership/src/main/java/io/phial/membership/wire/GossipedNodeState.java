package io.phial.membership.wire;

import io.phial.common.MalformedFrameException;

/** The node states sent in gossip. Suspicion is sent as accusations instead. */
public enum GossipedNodeState {
  /** The node is an active member. */
  ALIVE(0),
  /** Enough observers agreed that it is silent. Reversible. */
  UNREACHABLE(1),
  /** Judged dead: this incarnation never comes back. */
  DEAD(2),
  /** Said goodbye: this incarnation never comes back. */
  LEFT(3);

  private final int code;

  GossipedNodeState(int code) {
    this.code = code;
  }

  /** The wire code. */
  int code() {
    return code;
  }

  static GossipedNodeState of(int code) throws MalformedFrameException {
    return switch (code) {
      case 0 -> ALIVE;
      case 1 -> UNREACHABLE;
      case 2 -> DEAD;
      case 3 -> LEFT;
      default -> throw new MalformedFrameException("unknown node state");
    };
  }
}
