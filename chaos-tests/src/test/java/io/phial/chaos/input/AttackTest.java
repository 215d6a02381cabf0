package io.phial.chaos.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.phial.chaos.input.Attack.Ending;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AttackTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void shouldDeliverAndKeepHangingConnectionsUntilClosed() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 10, LOOPBACK)) {
      Attack attack = new Attack();
      attack.stream(server.getLocalPort(), ByteBuffer.allocate(3), Ending.CLOSE);
      attack.stream(server.getLocalPort(), ByteBuffer.allocate(2), Ending.HANG);
      try (Socket closed = server.accept();
          Socket hanging = server.accept()) {
        assertThat(closed.getInputStream().readAllBytes()).hasSize(3);
        assertThat(hanging.getInputStream().readNBytes(2)).hasSize(2);
        hanging.setSoTimeout(50);
        assertThatIOException()
            .isThrownBy(hanging.getInputStream()::read)
            .withMessageContaining("timed out");
        attack.close();
        hanging.setSoTimeout(0);
        assertThat(hanging.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  @Test
  void shouldGoOnWhenNobodyReadsOrListens() throws Exception {
    ByteBuffer tooMuch = ByteBuffer.allocateDirect(32 << 20);
    ServerSocket server = new ServerSocket(0, 10, LOOPBACK);
    try (Attack attack = new Attack()) {
      attack.stream(server.getLocalPort(), tooMuch, Ending.RESET);
      server.close();
      attack.stream(server.getLocalPort(), tooMuch, Ending.CLOSE);
    }
    assertThat(tooMuch.position()).isBetween(1, tooMuch.limit() - 1);
  }

  @Test
  void shouldSendDatagrams() throws Exception {
    try (DatagramSocket receiver = new DatagramSocket(0, LOOPBACK)) {
      receiver.setSoTimeout(10_000);
      Attack.datagrams(receiver.getLocalPort(), 1, number -> new byte[] {7});
      DatagramPacket packet = new DatagramPacket(new byte[10], 10);
      receiver.receive(packet);
      assertThat(packet.getLength()).isEqualTo(1);
    }
  }
}
