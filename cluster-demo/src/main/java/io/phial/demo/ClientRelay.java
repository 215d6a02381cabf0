package io.phial.demo;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.RegistrationMessage;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * One client's socket to all nodes. It drops and delays datagrams, and reports each beat that a
 * node received, even if the acknowledgement is then lost. Confined to one event loop.
 */
final class ClientRelay {
  private final FaultyNetwork network;
  private final String id;
  private final Link usual;
  private final Runnable onBeat;
  private final DatagramSocket socket;
  private int clientPort;

  ClientRelay(FaultyNetwork network, String id, Link usual, Runnable onBeat) {
    this.network = network;
    this.id = id;
    this.usual = usual;
    this.onBeat = onBeat;
    this.socket = network.vertx().createDatagramSocket();
  }

  /** Opens the socket. The receiver gets each answer with the index of its node. */
  Future<DatagramSocket> open(BiConsumer<Integer, Buffer> receiver) {
    List<Integer> ports = network.nodes().stream().map(node -> node.ports().udp()).toList();
    return socket
        .handler(
            packet -> {
              int node = ports.indexOf(packet.sender().port());
              if (node >= 0) {
                if (confirmsBeat(packet.data().getBytes())) {
                  onBeat.run();
                }
                network.carry(link(node), () -> receiver.accept(node, packet.data()));
              }
            })
        .listen(0, NodePorts.HOST);
  }

  /** Opens the relay for another process. Returns the addresses that stand for the nodes. */
  Future<List<Endpoint>> openForProcess() {
    List<Future<DatagramSocket>> fronts =
        IntStream.range(0, network.nodes().size()).mapToObj(this::openFront).toList();
    return Future.all(fronts)
        .compose(
            all -> open((node, data) -> FaultyNetwork.send(all.resultAt(node), data, clientPort)))
        .map(
            opened ->
                fronts.stream()
                    .map(
                        front -> new Endpoint(NodePorts.HOST, front.result().localAddress().port()))
                    .toList());
  }

  private Future<DatagramSocket> openFront(int node) {
    return network
        .vertx()
        .createDatagramSocket()
        .handler(
            packet -> {
              clientPort = packet.sender().port();
              send(node, packet.data());
            })
        .listen(0, NodePorts.HOST);
  }

  void send(int node, Buffer data) {
    if (!network.faults().has(Fault.Kind.CUT, id)) {
      int port = network.nodes().get(node).ports().udp();
      network.carry(link(node), () -> FaultyNetwork.send(socket, data, port));
    }
  }

  private Link link(int node) {
    return network.faults().link(id, network.nodes().get(node).id(), usual);
  }

  // A registration counts as a beat.
  private static boolean confirmsBeat(byte[] answer) {
    return answer.length == BeatCodec.ACK_BYTES
        || RegistrationMessage.decode(answer, answer.length) instanceof RegistrationMessage.Welcome;
  }
}
