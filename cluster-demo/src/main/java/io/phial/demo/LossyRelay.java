package io.phial.demo;

import io.netty.channel.Channel;
import io.phial.Endpoint;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/**
 * A loopback UDP relay to one node that drops and delays datagrams in both directions. Like a NAT,
 * it gives each client a port of its own. Thread-safe.
 */
public final class LossyRelay implements AutoCloseable {
  private static final int MAPPINGS_MAX = 20_000;

  final LossyNetwork network;

  private final int nodePort;
  private final Channel front;
  private volatile LinkConditions link;

  /** The socket for each client's port. Confined to the network's thread. */
  private final Map<Integer, Channel> mappings = new HashMap<>();

  private LossyRelay(Endpoint node, LinkConditions link, RandomGenerator random) {
    this.network = new LossyNetwork(random);
    this.nodePort = node.port();
    this.link = link;
    this.front = network.open(0, this::onClientDatagram);
  }

  /** Starts a relay to a node on loopback; see {@link #endpoint()}. */
  public static LossyRelay start(Endpoint node, LinkConditions link, RandomGenerator random) {
    return new LossyRelay(node, link, random);
  }

  private void onClientDatagram(int client, byte[] data) {
    if (mappings.size() >= MAPPINGS_MAX && !mappings.containsKey(client)) {
      network.overflowed.incrementAndGet();
      return;
    }
    BiConsumer<Integer, byte[]> back = (node, answer) -> network.send(link, front, answer, client);
    Channel own = mappings.computeIfAbsent(client, port -> network.open(0, back));
    network.send(link, own, data, nodePort);
  }

  /** Returns the address that clients use instead of the node's. */
  public Endpoint endpoint() {
    return LossyNetwork.endpoint(front);
  }

  /** Changes the network conditions. Datagrams in flight are unaffected. */
  void link(LinkConditions now) {
    link = now;
  }

  @Override
  public void close() {
    network.close();
  }
}
