package io.phial.node.config;

import io.phial.core.member.MemberOptions;
import io.phial.core.registry.ShardOptions;

/** Converts node settings to the options of the core module. */
public final class CoreOptionsMapper {
  private static final double UNREACHABLE_PHI_MIN = 5;
  private static final long TICK_NANOS = 10_000_000;
  private static final long STALL_NANOS = 250_000_000;
  private static final long UNDECLARED_INTERVAL_NANOS = 30_000_000_000L;

  private CoreOptionsMapper() {}

  /**
   * Returns the options of one shard, with profiles clamped to the global interval bounds.
   *
   * @param clients the node's settings; its client limit applies to all shards together
   */
  public static ShardOptions shard(NodeConfig.Clients clients) {
    long shortest = clients.intervalMin().toNanos();
    long longest = clients.intervalMax().toNanos();
    return new ShardOptions(
        clients.max(),
        TICK_NANOS,
        STALL_NANOS,
        clients.suspectPhi(),
        clients.deadPhi(),
        clients.graceIntervals(),
        clients.graceMin().toNanos(),
        clients.reconnectGrace().toNanos(),
        UNDECLARED_INTERVAL_NANOS,
        clients.deadRetention().toNanos(),
        clients.profiles().stream()
            .map(
                profile ->
                    profile.within(shortest, Math.min(longest, profile.silenceNanosMax() / 2)))
            .toList(),
        clients.silenceMax().toNanos());
  }

  /** The options of the membership. */
  public static MemberOptions member(NodeConfig.Members members) {
    return new MemberOptions(
        members.tick().toNanos(),
        members.interval().toNanos(),
        members.observers(),
        members.suspectPhi(),
        Math.max(UNREACHABLE_PHI_MIN, 2 * members.suspectPhi()),
        members.stability().toNanos());
  }
}
