package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Poll;
import io.phial.harness.PortBlock;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GossipRelayTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final int LIMIT_MILLIS = 60_000;

  private final Vertx vertx = Vertx.vertx();
  private final ActiveFaults faults = new ActiveFaults();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  /** Relays the first two ports to the next two. */
  private FaultyNetwork relay(int first) {
    List<DemoNode> nodes =
        List.of(
            new DemoNode("n1", NodePorts.from(first), ""),
            new DemoNode("n2", NodePorts.from(first + 1), ""));
    FaultyNetwork network = new FaultyNetwork(vertx, nodes, faults, new SplittableRandom(1));
    vertx.deployVerticle(context -> new GossipRelay(network, first + 2).start()).await();
    return network;
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket(HOST, port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void shouldCutOneWayAndShowThePublicAddressTheOtherWay() throws IOException {
    faults.add(new Fault(Fault.Kind.CUT, "n1"), 0);
    try (PortBlock ports = PortBlock.reserve(4, new SplittableRandom());
        DatagramSocket n1 = new DatagramSocket(ports.first() + 2, HOST);
        DatagramSocket n2 = new DatagramSocket(ports.first() + 3, HOST)) {
      assertThat(relay(ports.first()).between(0, 1)).isEqualTo(Link.CUT_OFF);
      DatagramPacket packet = new DatagramPacket(new byte[1], 1, HOST, ports.first());
      n2.send(packet);
      n1.setSoTimeout(LIMIT_MILLIS);
      n1.receive(packet);
      assertThat(packet.getPort()).isEqualTo(ports.first() + 1);
    }
  }

  @Test
  void shouldCloseThePortBeforeItsConnectionsWhenTheNodeIsGone() throws Exception {
    Duration limit = Duration.ofMillis(LIMIT_MILLIS);
    try (PortBlock ports = PortBlock.reserve(4, new SplittableRandom());
        DatagramSocket n1 = new DatagramSocket(ports.first() + 2, HOST);
        Socket peer = new Socket()) {
      relay(ports.first());
      Socket accepted;
      try (ServerSocket node = new ServerSocket(ports.first() + 2, 0, HOST)) {
        node.setSoTimeout(LIMIT_MILLIS);
        n1.send(new DatagramPacket(new byte[1], 1, HOST, ports.first() + 1));
        assertThat(Poll.until(limit, () -> accepts(ports.first()))).isTrue();
        peer.connect(new InetSocketAddress(HOST, ports.first()));
        peer.getOutputStream().write(7);
        // Skip the probes, which send nothing.
        for (accepted = node.accept();
            accepted.getInputStream().read() != 7;
            accepted = node.accept()) {
          accepted.close();
        }
      }
      accepted.close();
      peer.setSoTimeout(LIMIT_MILLIS);
      assertThat(peer.getInputStream().read()).isEqualTo(-1);
      assertThat(accepts(ports.first())).isFalse();
    }
  }
}
