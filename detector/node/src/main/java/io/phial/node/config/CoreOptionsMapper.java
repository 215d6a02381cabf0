package io.phial.node.config;

import io.phial.common.Nanos;
import io.phial.core.shard.ShardOptions;
import io.phial.membership.gossip.GossipOptions;

/** Converts node settings to the options of the core module. */
public final class CoreOptionsMapper {
  private static final double UNREACHABLE_PHI_MIN = 5;

  private CoreOptionsMapper() {}

  /** Returns the options of one shard. Its limit of clients applies to all shards together. */
  public static ShardOptions shard(NodeConfig config) {
    return new ShardOptions(
        config.clients().max(),
        ShardOptions.TICK_NANOS,
        ShardOptions.defaults().stallNanos(),
        config.get(Settings.CLIENTS_SUSPECT_PHI),
        config.get(Settings.CLIENTS_DEAD_PHI),
        config.get(Settings.CLIENTS_GRACE_INTERVALS),
        config.get(Settings.CLIENTS_GRACE_MIN).toNanos(),
        config.get(Settings.CLIENTS_RECONNECT_GRACE).toNanos(),
        ShardOptions.UNDECLARED_INTERVAL_NANOS,
        config.get(Settings.CLIENTS_DEAD_RETENTION).toNanos(),
        config.clients().profiles(),
        config.get(Settings.CLIENTS_SILENCE_MAX).toNanos());
  }

  /** The options of the membership. */
  public static GossipOptions member(NodeConfig config) {
    long tickMillis = Math.min(50, config.get(Settings.MEMBER_INTERVAL).toMillis() / 10);
    return new GossipOptions(
        tickMillis * Nanos.MILLI,
        config.get(Settings.MEMBER_INTERVAL).toNanos(),
        config.get(Settings.MEMBER_OBSERVERS),
        config.get(Settings.MEMBER_SUSPECT_PHI),
        Math.max(UNREACHABLE_PHI_MIN, 2 * config.get(Settings.MEMBER_SUSPECT_PHI)),
        config.get(Settings.MEMBER_STABILITY).toNanos());
  }
}
