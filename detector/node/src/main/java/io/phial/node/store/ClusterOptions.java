package io.phial.node.store;

import java.time.Duration;
import java.util.List;

/**
 * Validated settings of {@link HazelcastCluster}.
 *
 * @param nodeId this node's id; unique in the cluster, at most one live process may use it
 * @param clusterName separates this cluster from others that reach its port; the same on all
 *     members
 * @param bindAddress the address that Hazelcast and the event bus bind and advertise; an IP
 *     literal, never a wildcard
 * @param hazelcastPort the Hazelcast port; there is no fallback if it is in use
 * @param busPort the event bus port; 0 picks a free port, which is hard to allow in a firewall
 * @param members {@code host:port} of the members to contact; may include this one
 * @param operationTimeout timeout per operation. To survive the loss of a member that owns the
 *     data, set it above the few seconds that gossip needs to declare a hung node DEAD
 * @param startTimeout timeout for {@code start} and {@code rejoin}
 * @param eventsMax entries of the event log kept by the cluster; the same on all members
 * @param deadRetention how long to keep the records of DEAD and LEFT clients; 0 keeps none
 */
public record ClusterOptions(
    String nodeId,
    String clusterName,
    String bindAddress,
    int hazelcastPort,
    int busPort,
    List<String> members,
    Duration operationTimeout,
    Duration startTimeout,
    int eventsMax,
    Duration deadRetention) {

  /** Checks every bound. */
  public ClusterOptions {
    members = List.copyOf(members);
    check(
        nodeId.matches("[A-Za-z0-9._-]{1,64}"),
        "nodeId",
        "1 to 64 characters of [A-Za-z0-9._-]",
        nodeId);
    check(
        !clusterName.isBlank() && clusterName.length() <= 64,
        "clusterName",
        "1 to 64 characters",
        clusterName);
    check(
        bindAddress.matches("[0-9a-fA-F:.]{2,45}")
            && !bindAddress.equals("0.0.0.0")
            && !bindAddress.equals("::"),
        "bindAddress",
        "a single IP address",
        bindAddress);
    range("hazelcastPort", hazelcastPort, 1, 65535);
    range("busPort", busPort, 0, 65535);
    check(members.size() <= 256, "members", "at most 256", members.size());
    for (String member : members) {
      check(member.matches("[^\\s,]{1,255}:\\d{1,5}"), "members", "host:port", member);
    }
    range("operationTimeout", operationTimeout, 100, 60_000);
    range("startTimeout", startTimeout, 5_000, 600_000);
    range("eventsMax", eventsMax, 16, 1_000_000);
    range("deadRetention", deadRetention, 0, 7 * 86_400_000L);
  }

  private static void range(String option, Duration value, long minMillis, long maxMillis) {
    check(
        value.toMillis() >= minMillis && value.toMillis() <= maxMillis,
        option,
        minMillis + " to " + maxMillis + " ms",
        value.toMillis() + " ms");
  }

  private static void range(String option, int value, int min, int max) {
    check(value >= min && value <= max, option, min + " to " + max, value);
  }

  private static void check(boolean holds, String option, String bound, Object value) {
    if (!holds) {
      throw new IllegalArgumentException(option + " must be " + bound + ", was " + value);
    }
  }
}
