package io.phial.node.clients;

import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.core.member.PartitionTracker;
import io.phial.node.gossip.GossipLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells the shards when clients may have gone out of sight together with a node. The rule is {@link
 * PartitionTracker}'s. Runs on the gossip loop.
 */
final class ShardPartitionNotifier {
  /** What a node that was cut off needs to join the store, take its slots up and pass beats on. */
  private static final Duration SETTLE = Duration.ofSeconds(15);

  private final String selfId;
  private final ClientShards clients;
  private final PartitionTracker partitions = new PartitionTracker();

  ShardPartitionNotifier(String selfId, ClientShards clients) {
    this.selfId = selfId;
    this.clients = clients;
  }

  /** Takes what gossip says now. */
  void onSnapshot(GossipLoop.Snapshot now) {
    Map<String, MemberState> others = new HashMap<>();
    for (Member member : now.members()) {
      others.put(member.node().id(), member.state());
    }
    others.remove(selfId);
    PartitionTracker.Step step = partitions.onStates(others);
    if (!step.isChange()) {
      return;
    }
    long settleNanos = step.back() ? SETTLE.toNanos() : 0;
    clients
        .all()
        .forEach(shard -> shard.command((asked, at) -> tell(asked, step, settleNanos, at)));
  }

  private static void tell(
      ClientShard shard, PartitionTracker.Step step, long settleNanos, long nowNanos) {
    if (step.cleared()) {
      shard.shard().onMended(settleNanos, step.whole(), nowNanos);
    }
    if (step.cut()) {
      shard.shard().onCut(nowNanos);
    }
  }
}
