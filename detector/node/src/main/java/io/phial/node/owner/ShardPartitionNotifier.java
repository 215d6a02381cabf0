package io.phial.node.owner;

import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.core.member.PartitionTracker;
import io.phial.node.gossip.GossipLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Notifies the shards when clients may be cut off together with a node, as decided by {@link
 * PartitionTracker}. Runs on the gossip loop.
 */
public final class ShardPartitionNotifier {
  /** Time for a returning node to join the store, load its slots and forward beats. */
  private static final Duration SETTLE = Duration.ofSeconds(15);

  private final String selfId;
  private final Shards clients;
  private final PartitionTracker partitions = new PartitionTracker();

  /** Creates the notifier. */
  public ShardPartitionNotifier(String selfId, Shards clients) {
    this.selfId = selfId;
    this.clients = clients;
  }

  /** Handles a membership update. */
  public void onSnapshot(GossipLoop.Snapshot now) {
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
      ShardLoop shard, PartitionTracker.Step step, long settleNanos, long nowNanos) {
    if (step.cleared()) {
      shard.shard().onMended(settleNanos, step.whole(), nowNanos);
    }
    if (step.cut()) {
      shard.shard().onCut(nowNanos);
    }
  }
}
