package io.phial.node.cluster;

import java.time.Duration;
import java.util.List;

/**
 * The settings of {@link HazelcastCluster}, which the configuration has validated.
 *
 * @param nodeId this node's id; unique in the cluster, at most one live process may use it
 * @param clusterName separates this cluster from others that reach its port; the same on all
 *     members
 * @param bindAddress where Hazelcast and the event bus listen; an IP literal, maybe a wildcard
 * @param advertisedAddress where the other nodes reach both; an IP literal
 * @param hazelcastPort the Hazelcast port; there is no fallback if it is in use
 * @param busPort the event bus port; 0 picks a free port
 * @param members {@code host:port} of the members to contact; may include this one
 * @param operationTimeout timeout per operation. To survive the loss of a member that owns the
 *     data, set it above the few seconds that gossip needs to declare a hung node DEAD
 * @param startTimeout timeout for each step of a join, and for {@code rejoin}
 */
public record ClusterOptions(
    String nodeId,
    String clusterName,
    String bindAddress,
    String advertisedAddress,
    int hazelcastPort,
    int busPort,
    List<String> members,
    Duration operationTimeout,
    Duration startTimeout) {
  /** Hazelcast removes a member that has been silent for this long. */
  public static final int HEARTBEAT_TIMEOUT_SECONDS = 30;

  /** How often Hazelcast looks for another half of its cluster to merge with. */
  public static final int MERGE_SECONDS = 5;

  /**
   * Each member waits this much longer than the one before it, until it founds a cluster. Must
   * exceed the spread of simultaneous starts. A shorter turn starts a lone member sooner.
   */
  public static final Duration FOUNDER_TURN = Duration.ofSeconds(4);
}
