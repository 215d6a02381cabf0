package io.phial.node.cluster;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.cluster.impl.DiscoveryJoiner;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.function.Predicate;

/**
 * Stops waiting for a member once gossip has lost it. Hazelcast's own joiner needs the consent of
 * every member whose port is open, so one hung process would keep all others from starting. No
 * public API changes that.
 */
final class PeerJoiner extends DiscoveryJoiner {
  private final Predicate<InetSocketAddress> isPeer;

  private PeerJoiner(Node node, Predicate<InetSocketAddress> isPeer) {
    super(node, node.discoveryService, false);
    this.isPeer = isPeer;
  }

  /** Starts a member and blocks until it has joined or founded the cluster. */
  static HazelcastInstance start(Config config, Predicate<InetSocketAddress> isPeer) {
    return HazelcastInstanceFactory.newHazelcastInstance(
        config,
        config.getInstanceName(),
        new DefaultNodeContext() {
          @Override
          public Joiner createJoiner(Node starting) {
            return new PeerJoiner(starting, isPeer);
          }
        });
  }

  @Override
  public boolean isBlacklisted(Address address) {
    try {
      return super.isBlacklisted(address) || !isPeer.test(address.getInetSocketAddress());
    } catch (UnknownHostException e) {
      return true; // cannot happen for an IP literal
    }
  }
}
