package io.phial.demo;

import io.netty.channel.Channel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * Carries the gossip between nodes, so that faults can drop and delay its datagrams.
 *
 * <p>The relay holds each node's {@code gossip.port}, and the node listens on a hidden {@code
 * gossip.bind-port}. A datagram leaves the relay through its sender's public port, so nodes see
 * only the addresses that they announce.
 */
final class GossipRelay {
  private record PublicPort(DemoNode node, DemoNode next, Channel udp, TcpRelay tcp) {}

  private GossipRelay() {}

  /** Relays until the network is closed. */
  static void start(LossyNetwork network, List<DemoNode> nodes, Faults faults) {
    Map<Integer, PublicPort> byHiddenPort = new ConcurrentHashMap<>();
    for (DemoNode node : nodes) {
      BiConsumer<Integer, byte[]> receiver =
          (port, data) -> {
            PublicPort from = byHiddenPort.get(port);
            if (from != null) {
              from.tcp().onNodeHeard();
              String sender = from.node().id();
              boolean cut = node.equals(from.next()) && faults.has(Faults.Kind.CUT, sender);
              LinkConditions link =
                  cut
                      ? LinkConditions.CUT_OFF
                      : faults.link(sender, node.id(), LinkConditions.PERFECT);
              network.send(link, from.udp(), data, node.sparePort());
            }
          };
      DemoNode next = nodes.get((nodes.indexOf(node) + 1) % nodes.size());
      Channel udp = network.open(node.ports().gossip(), receiver);
      TcpRelay tcp = new TcpRelay(node.ports().gossip(), node.sparePort());
      byHiddenPort.put(node.sparePort(), new PublicPort(node, next, udp, tcp));
    }
  }
}
