package io.phial.node.cluster;

import com.hazelcast.cluster.Address;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import com.hazelcast.spi.discovery.integration.DiscoveryService;
import io.phial.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the configured names to all their addresses whenever Hazelcast joins or looks for a
 * cluster to merge with. Hazelcast's own member list uses one address per name, which may be this
 * node's. Thread-safe; blocks on DNS.
 */
final class HazelcastSeedResolver implements DiscoveryService {
  private static final Logger LOG = LoggerFactory.getLogger(HazelcastSeedResolver.class);

  private final List<Endpoint> members;
  private final Predicate<InetSocketAddress> isPeer;

  /**
   * Creates the resolver.
   *
   * @param members {@code host:port} each
   * @param isPeer selects the addresses that Hazelcast may use
   */
  HazelcastSeedResolver(List<String> members, Predicate<InetSocketAddress> isPeer) {
    this.members = members.stream().map(Endpoint::parse).toList();
    this.isPeer = isPeer;
  }

  /** Returns the distinct addresses in configuration order, sorted within each name. */
  List<InetSocketAddress> addresses() {
    List<InetSocketAddress> found = new ArrayList<>();
    for (Endpoint member : members) {
      try {
        Arrays.stream(InetAddress.getAllByName(member.host()))
            .sorted(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned))
            .map(address -> new InetSocketAddress(address, member.port()))
            .filter(address -> !found.contains(address))
            .forEach(found::add);
      } catch (UnknownHostException e) {
        LOG.debug("{} does not resolve yet", member);
      }
    }
    return found;
  }

  /** Whether any member is a DNS name, whose addresses may change. */
  boolean holdsNames() {
    return members.stream().map(Endpoint::host).anyMatch(host -> !isLiteral(host));
  }

  private static boolean isLiteral(String host) {
    return host.indexOf(':') >= 0 || host.matches("[0-9.]+");
  }

  @Override
  public void start() {
    // Nothing to open.
  }

  @Override
  public Iterable<DiscoveryNode> discoverNodes() {
    return addresses().stream()
        .filter(isPeer)
        .<DiscoveryNode>map(address -> new SimpleDiscoveryNode(new Address(address)))
        .toList();
  }

  @Override
  public Map<String, String> discoverLocalMetadata() {
    return Map.of();
  }

  @Override
  public void destroy() {
    // Nothing to close.
  }
}
