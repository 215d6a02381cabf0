package io.phial.membership.gossip;

import io.phial.membership.MemberState;
import java.util.List;

/** Determines whether this node can reach a majority of the roster. */
final class ReachableShare {
  private final GossipOptions options;
  private final Roster roster;
  private final ReachabilityCheck call;

  ReachableShare(GossipOptions options, Roster roster, ReachabilityCheck call) {
    this.options = options;
    this.roster = roster;
    this.call = call;
  }

  /** Requests a reachability check for a node whose state changed at {@code sinceNanos}. */
  void want(long sinceNanos, long nowNanos) {
    call.want(sinceNanos, nowNanos);
  }

  /** True if a check after the given time reached a majority of the roster. */
  boolean isMajoritySince(long nanos, long nowNanos) {
    return call.isMajoritySince(nanos, nowNanos) && hasMajority(nowNanos);
  }

  /**
   * True if more than half of the expected nodes, including this one, appear reachable. A node
   * counts as reachable unless it is considered silent or missed a check.
   */
  boolean hasMajority(long nowNanos) {
    int reached = 1;
    List<RosterEntry> all = roster.all();
    for (int i = 1; i < all.size(); i++) {
      reached += isInReach(all.get(i), nowNanos) ? 1 : 0;
    }
    boolean sampled = !call.isSample() || 2 * call.answered() > 1;
    return sampled && 2 * reached > roster.expected();
  }

  private boolean isInReach(RosterEntry peer, long nowNanos) {
    boolean held = peer.state == MemberState.ALIVE || peer.state == MemberState.SUSPECT;
    if (!held || peer.missedCall) {
      return false;
    }
    PeerObservation watch = peer.watch;
    return !peer.observed
        || watch == null
        || watch.silenceNanos(nowNanos) <= options.unreachableSilenceNanosMin()
        || watch.isVouchedFor();
  }
}
