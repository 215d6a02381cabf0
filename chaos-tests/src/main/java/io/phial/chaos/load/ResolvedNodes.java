package io.phial.chaos.load;

import io.phial.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The current addresses of a fleet's nodes. Thread-safe. */
final class ResolvedNodes {
  /** Resolves a host name. */
  @FunctionalInterface
  interface Lookup {
    InetAddress[] of(String host) throws UnknownHostException;
  }

  private final List<Endpoint> nodes;
  private final Lookup lookup;
  private final List<List<InetSocketAddress>> addresses = new CopyOnWriteArrayList<>();

  ResolvedNodes(List<Endpoint> nodes, Lookup lookup) {
    this.nodes = nodes;
    this.lookup = lookup;
    for (Endpoint node : nodes) {
      addresses.add(List.of(InetSocketAddress.createUnresolved(node.host(), node.port())));
    }
  }

  /**
   * Returns an address of a node, which is unresolved if the name was never found.
   *
   * @param attempt selects among the addresses: the next one after each round of all nodes
   */
  InetSocketAddress address(int node, int attempt) {
    List<InetSocketAddress> choice = addresses.get(node);
    return choice.get(Math.floorMod(attempt / nodes.size(), choice.size()));
  }

  /** Returns the index of the node that has this address now, or -1. */
  int indexOf(SocketAddress address) {
    for (int i = 0; i < nodes.size(); i++) {
      if (addresses.get(i).contains(address)) {
        return i;
      }
    }
    return -1;
  }

  /** Looks up all names. Blocks. */
  void resolve() {
    for (int i = 0; i < nodes.size(); i++) {
      Endpoint node = nodes.get(i);
      try {
        InetAddress[] found = lookup.of(node.host());
        // Use only the preferred family: a node on "localhost" may not listen on both.
        addresses.set(
            i,
            Arrays.stream(found)
                .filter(address -> address.getClass() == found[0].getClass())
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .map(address -> new InetSocketAddress(address, node.port()))
                .toList());
      } catch (UnknownHostException e) {
        // Keep the last addresses, as the SDK does.
      }
    }
  }
}
