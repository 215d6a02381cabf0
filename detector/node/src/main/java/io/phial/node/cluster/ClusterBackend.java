package io.phial.node.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.membership.net.GossipSeal;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.ViewStoreKind;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The configured view store and bus.
 *
 * @param store view and records
 * @param bus rare messages between nodes
 * @param keys the gossip keys, which also encrypt the view store and the bus; null for plain text
 */
public record ClusterBackend(ViewStore store, NodeBus bus, @Nullable CurrentKeyRing keys) {
  /**
   * Creates the view store and the bus without opening them.
   *
   * @param incarnation this node's gossip incarnation, read at each join
   * @param isKnown tests whether this node has heard from a gossip address
   */
  public static ClusterBackend of(
      NodeConfig config,
      LongSupplier incarnation,
      Predicate<Endpoint> isKnown,
      Vertx vertx,
      MeterRegistry meters) {
    String id = config.node().id();
    KeyRing ring = config.gossip().keys();
    CurrentKeyRing keys = ring == null ? null : new CurrentKeyRing(ring, () -> GossipSeal.salt(id));

    if (config.cluster().view() == ViewStoreKind.EMBEDDED) {
      var embedded = new SingleNodeCluster(id, vertx, meters);
      return new ClusterBackend(embedded, embedded.bus(), keys);
    }
    HazelcastCluster hazelcast =
        new HazelcastCluster(
            options(config),
            incarnation,
            member -> isKnown.test(gossipOf(member, distance(config))),
            vertx,
            keys,
            meters);
    return new ClusterBackend(hazelcast, hazelcast.bus(), keys);
  }

  /** Derives a member's gossip address. The port offset is the same on all nodes. */
  static Endpoint gossipOf(InetSocketAddress member, int distance) {
    int port = member.getPort() - distance;
    return new Endpoint(NetUtil.toAddressString(member.getAddress()), port);
  }

  private static ClusterOptions options(NodeConfig config) {
    return new ClusterOptions(
        config.node().id(),
        config.get(Settings.CLUSTER_NAME),
        config.node().bind(),
        config.node().advertise(),
        config.get(Settings.HAZELCAST_PORT),
        config.get(Settings.HAZELCAST_BUS_PORT),
        members(config),
        config.cluster().operationTimeout(),
        config.cluster().startTimeout());
  }

  /** Offset from the gossip port to the Hazelcast port; the same on all nodes. */
  private static int distance(NodeConfig config) {
    return config.get(Settings.HAZELCAST_PORT) - config.gossip().port();
  }

  private static List<String> members(NodeConfig config) {
    int distance = distance(config);
    return config.cluster().join().stream()
        .map(node -> new Endpoint(node.host(), node.port() + distance).toString())
        .toList();
  }
}
