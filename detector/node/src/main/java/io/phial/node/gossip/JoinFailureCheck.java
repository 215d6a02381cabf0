package io.phial.node.gossip;

import io.phial.Endpoint;
import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.core.wire.NodeInfo;
import io.phial.node.gossip.MisconfigurationReport.Cause;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Detects a lasting failure to join the other nodes, which no single event reveals. Confined to one
 * event loop.
 */
final class JoinFailureCheck {
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** Two halves of Hazelcast need some time to merge after a split. */
  private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final String selfId;
  private final Supplier<Collection<Endpoint>> seeds;
  private final Supplier<Set<String>> storeMembers;
  private final MisconfigurationReport problems;
  private final Map<Cause, String> told = new EnumMap<>(Cause.class);
  private long metNanos;
  private long sharedNanos;

  /**
   * Creates the check.
   *
   * @param seeds the seeds, excluding this node
   * @param storeMembers ids of the nodes that share the store; empty if it is unavailable or
   *     embedded
   */
  JoinFailureCheck(
      String selfId,
      Supplier<Collection<Endpoint>> seeds,
      Supplier<Set<String>> storeMembers,
      MisconfigurationReport problems,
      long nowNanos) {
    this.selfId = selfId;
    this.seeds = seeds;
    this.storeMembers = storeMembers;
    this.problems = problems;
    this.metNanos = nowNanos;
    this.sharedNanos = nowNanos;
  }

  /** Runs the check. Call every few seconds. */
  void look(GossipLoop.Snapshot now, long nowNanos) {
    List<NodeInfo> others =
        now.members().stream()
            .filter(member -> member.state() == MemberState.ALIVE)
            .map(Member::node)
            .filter(node -> !node.id().equals(selfId))
            .toList();
    Set<String> sharing = storeMembers.get();
    List<String> apart =
        others.stream()
            .filter(node -> !sharing.contains(node.id()))
            .map(node -> node.id() + " at " + node.gossip())
            .toList();
    // Sort, because DNS shuffles its answers and a different text would be logged as a new problem.
    List<String> wanted = seeds.get().stream().map(Endpoint::toString).sorted().toList();
    if (!others.isEmpty() || wanted.isEmpty() || now.shutOut()) {
      metNanos = nowNanos;
    }
    if (apart.isEmpty() || sharing.isEmpty()) {
      sharedNanos = nowNanos;
    }
    tell(
        Cause.JOIN,
        nowNanos - metNanos >= ALONE_NANOS
            ? "no other node answers at "
                + wanted
                + ": check join, and that gossip.port is open there for UDP and TCP"
            : "",
        nowNanos);
    tell(
        Cause.HAZELCAST,
        nowNanos - sharedNanos >= STORE_NANOS
            ? "gossip reaches "
                + apart
                + ", but Hazelcast does not: check that hazelcast.port is open between the nodes,"
                + " and compare join, cluster.view and the cluster id in gossip.keys"
            : "",
        nowNanos);
  }

  private void tell(Cause cause, String now, long nowNanos) {
    String before = told.getOrDefault(cause, "");
    if (!before.equals(now)) {
      problems.solved(before);
      told.put(cause, now);
    }
    if (!now.isEmpty()) {
      problems.report(cause, now, nowNanos);
    }
  }
}
