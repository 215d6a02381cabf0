package io.phial.demo;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramSocket;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * What the relays on one event loop share. Confined to that loop.
 *
 * @param vertx provides sockets and timers
 * @param nodes all nodes, in order
 * @param faults the faults in force
 * @param random decides loss and delay
 */
record FaultyNetwork(
    Vertx vertx, List<DemoNode> nodes, ActiveFaults faults, RandomGenerator random) {
  /** Runs the delivery of a datagram now, later or never. */
  void carry(Link link, Runnable delivery) {
    long fateNanos = link.fateNanos(random);
    if (fateNanos >= 1_000_000) {
      vertx.setTimer(fateNanos / 1_000_000, timer -> delivery.run());
    } else if (fateNanos != Link.LOST) {
      delivery.run();
    }
  }

  /** The link from one node to another, by their indexes. */
  Link between(int from, int to) {
    String sender = nodes.get(from).id();
    boolean cut = to == (from + 1) % nodes.size() && faults.has(Fault.Kind.CUT, sender);
    return cut ? Link.CUT_OFF : faults.link(sender, nodes.get(to).id(), Link.PERFECT);
  }

  /** Sends a datagram to a port on loopback. A failure is one more lost datagram. */
  static void send(DatagramSocket socket, Buffer data, int port) {
    socket.send(data, port, NodePorts.HOST).otherwiseEmpty();
  }
}
