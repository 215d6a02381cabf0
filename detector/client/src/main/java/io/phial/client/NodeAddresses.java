package io.phial.client;

import io.phial.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a client's node addresses. Each attempt resolves the host name again in the background,
 * at most once a second. Attempts rotate through a name's addresses and do not wait for DNS if one
 * is cached. Confined to the loop thread.
 */
final class NodeAddresses {
  private static final long LOOKUP_AGAIN_NANOS = 1_000_000_000L;

  private final BeatLoop loop;
  private final List<Endpoint> nodes;
  private final IntConsumer lookedUp;
  private final Executor lookups;
  private final @Nullable InetSocketAddress[] addresses;
  private final List<List<InetSocketAddress>> all = new ArrayList<>();
  private final boolean[] literal;
  private final boolean[] underWay;
  private final boolean[] known;
  private final long[] askedNanos;

  /**
   * Creates the list and parses IP literals.
   *
   * @param lookedUp called on the loop thread when a lookup succeeds or fails
   */
  NodeAddresses(BeatLoop loop, List<Endpoint> nodes, IntConsumer lookedUp) {
    this(loop, nodes, lookedUp, WorkerPools.LOOKUPS);
  }

  /** Uses the given executor for lookups. */
  NodeAddresses(BeatLoop loop, List<Endpoint> nodes, IntConsumer lookedUp, Executor lookups) {
    this.loop = loop;
    this.nodes = nodes;
    this.lookedUp = lookedUp;
    this.lookups = lookups;
    // The extra entry is for a redirect target.
    addresses = new InetSocketAddress[nodes.size() + 1];
    literal = new boolean[nodes.size()];
    underWay = new boolean[nodes.size()];
    known = new boolean[nodes.size()];
    askedNanos = new long[nodes.size()];
    for (int i = 0; i < nodes.size(); i++) {
      literal[i] = isLiteral(nodes.get(i).host());
      all.add(literal[i] ? lookup(nodes.get(i)) : List.of());
      addresses[i] = literal[i] && !all.get(i).isEmpty() ? all.get(i).get(0) : null;
    }
  }

  /** Returns the configured host that resolved to this IP literal and port, or null. */
  @Nullable String configuredHostOf(Endpoint target) {
    List<InetSocketAddress> wanted = lookup(target);
    for (int i = 0; i < nodes.size(); i++) {
      if (!Collections.disjoint(all.get(i), wanted)) {
        return nodes.get(i).host();
      }
    }
    return null;
  }

  /** Stores a redirect target, an IP literal, after the configured nodes. */
  void learn(Endpoint named) {
    addresses[nodes.size()] = lookup(named).get(0);
  }

  /** The address, or null while it is not known. */
  @Nullable InetSocketAddress of(int node) {
    return addresses[node];
  }

  /** True while the address is unknown and a lookup is in progress. */
  boolean isAwaited(int node) {
    return addresses[node] == null && node < nodes.size() && underWay[node];
  }

  /** The index of the node with this address, or -1. */
  int indexOf(SocketAddress address) {
    for (int i = 0; i < addresses.length; i++) {
      if (address.equals(addresses[i])) {
        return i;
      }
    }
    return -1;
  }

  /** Moves to the name's next address and starts a lookup unless one ran recently. */
  void refresh(int node, long nowNanos) {
    if (node == nodes.size() || literal[node]) {
      return;
    }
    turn(node);
    boolean lately = known[node] && nowNanos - askedNanos[node] < LOOKUP_AGAIN_NANOS;
    if (lately || underWay[node]) {
      return;
    }
    known[node] = true;
    askedNanos[node] = nowNanos;
    try {
      underWay[node] = true;
      lookups.execute(() -> find(node));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // The queue is full or no thread is available. Use cached addresses until the next attempt.
      underWay[node] = false;
      known[node] = false;
    }
  }

  private void find(int node) {
    List<InetSocketAddress> found = List.of();
    try {
      found = lookup(nodes.get(node));
    } finally {
      List<InetSocketAddress> result = found;
      loop.execute(() -> onLookedUp(node, result));
    }
  }

  private void onLookedUp(int node, List<InetSocketAddress> found) {
    underWay[node] = false;
    if (!found.isEmpty()) {
      all.set(node, found);
      if (!found.contains(addresses[node])) {
        turn(node);
      }
    }
    lookedUp.accept(node);
  }

  /** Returns the next address. Starts over if the previous one is no longer listed. */
  private void turn(int node) {
    List<InetSocketAddress> choice = all.get(node);
    if (!choice.isEmpty()) {
      addresses[node] = choice.get((choice.indexOf(addresses[node]) + 1) % choice.size());
    }
  }

  private static List<InetSocketAddress> lookup(Endpoint node) {
    try {
      return Arrays.stream(InetAddress.getAllByName(node.host()))
          .limit(ProtocolOptions.NODES_MAX)
          .map(address -> new InetSocketAddress(address, node.port()))
          .toList();
    } catch (UnknownHostException e) {
      // The state machine treats the node as unreachable.
      return List.of();
    }
  }

  /** True if the host looks like an IP literal, which needs no DNS lookup. */
  static boolean isLiteral(String host) {
    return host.indexOf(':') >= 0 || host.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
  }
}
