package io.phial.node.gossip;

import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.membership.net.MisconfigurationReport.Cause;
import io.phial.membership.wire.NodeInfo;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Reports nodes that gossip reaches, but Hazelcast does not. Confined to one event loop. */
final class HazelcastSplitCheck {

  /** Two halves of Hazelcast need some time to merge after a split. */
  private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final String selfId;
  private final Supplier<Set<String>> storeMembers;
  private final MisconfigurationReport problems;
  private long sharedNanos;

  /**
   * Creates the check.
   *
   * @param storeMembers ids of the nodes that share the view store; empty if it is unavailable or
   *     embedded
   */
  HazelcastSplitCheck(
      String selfId,
      Supplier<Set<String>> storeMembers,
      MisconfigurationReport problems,
      long nowNanos) {
    this.selfId = selfId;
    this.storeMembers = storeMembers;
    this.problems = problems;
    this.sharedNanos = nowNanos;
  }

  /** Runs the check. Call every few seconds. */
  void look(GossipLoop.Snapshot now, long nowNanos) {
    List<NodeInfo> others =
        now.members().stream()
            .filter(member -> member.state() == PeerState.ALIVE)
            .map(PeerStatus::node)
            .filter(node -> !node.id().equals(selfId))
            .toList();
    Set<String> sharing = storeMembers.get();
    List<String> apart =
        others.stream()
            .filter(node -> !sharing.contains(node.id()))
            .map(node -> node.id() + " at " + node.gossip())
            .toList();
    if (apart.isEmpty() || sharing.isEmpty()) {
      sharedNanos = nowNanos;
    }
    problems.replace(
        Cause.HAZELCAST,
        nowNanos - sharedNanos >= STORE_NANOS
            ? "gossip reaches "
                + apart
                + ", but Hazelcast does not: check that hazelcast.port is open between the nodes,"
                + " and compare join, cluster.view and the cluster id in gossip.keys"
            : "",
        nowNanos);
  }
}
