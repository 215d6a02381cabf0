package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.demo.Faults.Fault;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GossipRelayTest {
  private final Faults faults = new Faults();
  @AutoClose private final DemoCluster cluster = new DemoCluster(ClusterSpec.defaults());
  @AutoClose private final LossyNetwork network = new LossyNetwork(new SplittableRandom(1));

  @BeforeEach
  void relay() throws Exception {
    cluster.open();
    GossipRelay.start(network, cluster.nodes(), faults);
  }

  private int port(String node) {
    return cluster.node(node).ports().gossip();
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket(Sockets.HOST, port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void shouldCutOneWayAndShowThePublicAddressTheOtherWay() throws Exception {
    faults.add(new Fault(Faults.Kind.CUT, "n1"), 0);
    try (DatagramSocket n1 = Sockets.udp(cluster.node("n1").sparePort());
        DatagramSocket n2 = Sockets.udp(cluster.node("n2").sparePort())) {
      Sockets.send(n1, port("n2"), new byte[1]);
      Sockets.send(n2, port("n1"), new byte[1]);
      assertThat(Sockets.receive(n1).getPort()).isEqualTo(port("n2"));
      assertThat(Poll.until(Sockets.LIMIT, () -> network.lost.get() == 1)).isTrue();
    }
  }

  @Test
  void shouldCloseThePortBeforeItsConnectionsWhenTheNodeIsGone() throws Exception {
    int hidden = cluster.node("n1").sparePort();
    try (DatagramSocket n1 = Sockets.udp(hidden);
        Socket peer = new Socket()) {
      Socket accepted;
      try (ServerSocket node = Sockets.tcp(hidden)) {
        Sockets.send(n1, port("n2"), new byte[1]);
        assertThat(Poll.until(Sockets.LIMIT, () -> accepts(port("n1")))).isTrue();
        peer.connect(new InetSocketAddress(Sockets.HOST, port("n1")));
        peer.getOutputStream().write(7);
        // Skip the probes, which send nothing.
        for (accepted = node.accept();
            accepted.getInputStream().read() != 7;
            accepted = node.accept()) {
          accepted.close();
        }
      }
      accepted.close();
      peer.setSoTimeout(Sockets.LIMIT_MILLIS);
      assertThat(peer.getInputStream().read()).isEqualTo(-1);
      assertThat(accepts(port("n1"))).isFalse();
    }
  }
}
