package io.phial.demo;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Carries the gossip between nodes, so that faults can drop and delay its datagrams. Confined to
 * one event loop.
 *
 * <p>The relay holds each node's {@code gossip.port}, and the node listens on a hidden {@code
 * gossip.bind-port}. A datagram leaves the relay through its sender's public port, so nodes see
 * only the addresses that they announce.
 */
final class GossipRelay {
  private record PublicPort(DatagramSocket udp, TcpRelay tcp) {}

  private final FaultyNetwork network;
  private final int firstHiddenPort;
  private final List<PublicPort> ports = new ArrayList<>();

  /** The nodes' hidden ports are consecutive. */
  GossipRelay(FaultyNetwork network, int firstHiddenPort) {
    this.network = network;
    this.firstHiddenPort = firstHiddenPort;
  }

  Future<Void> start() {
    return Future.all(IntStream.range(0, network.nodes().size()).mapToObj(this::open).toList())
        .mapEmpty();
  }

  private Future<DatagramSocket> open(int node) {
    int port = network.nodes().get(node).ports().gossip();
    DatagramSocket socket = network.vertx().createDatagramSocket();
    ports.add(new PublicPort(socket, new TcpRelay(port, firstHiddenPort + node)));
    return socket
        .handler(
            packet -> onDatagram(packet.sender().port() - firstHiddenPort, node, packet.data()))
        .listen(port, NodePorts.HOST);
  }

  private void onDatagram(int from, int to, Buffer data) {
    if (from >= 0 && from < ports.size()) {
      PublicPort sender = ports.get(from);
      sender.tcp().onNodeHeard();
      network.carry(
          network.between(from, to),
          () -> FaultyNetwork.send(sender.udp(), data, firstHiddenPort + to));
    }
  }
}
