package io.phial.demo;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Poll;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LossyRelayTest {
  @AutoClose private final DatagramSocket node = Sockets.udp(freePort());
  @AutoClose private final DatagramSocket client = Sockets.udp(0);

  @AutoClose
  private final LossyRelay relay =
      LossyRelay.start(
          Sockets.endpoint(node.getLocalPort()), LinkConditions.PERFECT, new SplittableRandom(1));

  LossyRelayTest() throws IOException {}

  /** Sends a number there and back. Returns the port that the node saw. */
  private int echo(DatagramSocket from, int number) throws IOException {
    Sockets.send(from, relay.endpoint().port(), (byte) number);
    DatagramPacket packet = Sockets.receive(node);
    node.send(packet);
    assertThat(Sockets.receive(from).getData()).containsExactly(number);
    return packet.getPort();
  }

  @Test
  void shouldGiveEveryClientAPortOfItsOwn() throws IOException {
    try (DatagramSocket other = Sockets.udp(0)) {
      int port = echo(client, 1);
      assertThat(echo(other, 2)).isNotIn(port, other.getLocalPort());
      assertThat(echo(client, 3)).isEqualTo(port).isNotEqualTo(client.getLocalPort());
      assertThat(relay.network.loop.submit(() -> {}).awaitUninterruptibly().isSuccess()).isTrue();
      assertThat(relay.network.relayed).hasValue(6);
    }
  }

  @Test
  void shouldCutEachDirectionAndMendTheLink() throws Exception {
    int port = echo(client, 1);
    relay.link(LinkConditions.CUT_OFF);
    Sockets.send(client, relay.endpoint().port(), (byte) 2);
    Sockets.send(node, port, (byte) 3);
    assertThat(Poll.until(Sockets.LIMIT, () -> relay.network.lost.get() == 2)).isTrue();
    relay.link(LinkConditions.PERFECT);
    echo(client, 4);
  }

  @Test
  void shouldDelayAndDeliverAllInTheEnd() throws IOException {
    relay.link(new LinkConditions(0, Duration.ofMillis(50)));
    List<Byte> arrived = new ArrayList<>();
    for (byte i = 0; i < 40; i++) {
      Sockets.send(client, relay.endpoint().port(), i);
    }
    while (arrived.size() < 40) {
      arrived.add(Sockets.receive(node).getData()[0]);
    }
    assertThat(arrived).doesNotHaveDuplicates();
  }

  @Test
  void shouldOutliveADeadNode() throws Exception {
    int port = node.getLocalPort();
    node.close();
    Sockets.send(client, relay.endpoint().port(), (byte) 1);
    assertThat(Poll.until(Sockets.LIMIT, () -> relay.network.relayed.get() == 1)).isTrue();
    try (DatagramSocket again = Sockets.udp(port)) {
      Sockets.send(client, relay.endpoint().port(), (byte) 2);
      assertThat(Sockets.receive(again).getLength()).isOne();
    }
  }
}
