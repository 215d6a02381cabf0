package io.phial.node.cluster;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.cluster.impl.DiscoveryJoiner;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stops waiting for a member once gossip has lost it. Hazelcast's own joiner needs the consent of
 * every member whose port is open, so one hung process would keep all others from starting. No
 * public API changes that.
 */
final class PeerJoiner extends DiscoveryJoiner {
  private static final int SHORT_ROUNDS = 5;

  private final Predicate<InetSocketAddress> isPeer;

  private PeerJoiner(Node node, Predicate<InetSocketAddress> isPeer) {
    super(node, node.discoveryService, false);
    this.isPeer = isPeer;
  }

  /**
   * Shortens the search for a master, for a member that was the first to listen. Hazelcast searches
   * in rounds of 5 s, and only between rounds asks the others for consent to found the cluster.
   * Consent is still needed. Later rounds keep their length, because the end of a round aborts a
   * slow join.
   */
  static void claimEarly(Config config) {
    TcpIpConfig rounds =
        new TcpIpConfig() {
          private final AtomicInteger begun = new AtomicInteger();

          // Hazelcast reads this once per round.
          @Override
          public int getConnectionTimeoutSeconds() {
            return begun.incrementAndGet() <= SHORT_ROUNDS
                ? 1
                : super.getConnectionTimeoutSeconds();
          }
        };
    config.getAdvancedNetworkConfig().getJoin().setTcpIpConfig(rounds);
  }

  /** Starts a member and blocks until it has joined or founded the cluster. */
  static HazelcastInstance start(
      Config config,
      Predicate<InetSocketAddress> isPeer,
      @Nullable PeerAuthenticator authenticator) {
    return HazelcastInstanceFactory.newHazelcastInstance(
        config,
        config.getInstanceName(),
        new DefaultNodeContext() {
          @Override
          public NodeExtension createNodeExtension(Node starting) {
            return authenticator == null
                ? super.createNodeExtension(starting)
                : new HazelcastAuthenticator(authenticator).extension(starting);
          }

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
