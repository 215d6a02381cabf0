package io.phial.chaos.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.testkit.Fuzz;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class UdpFleetTest {
  private static final int SESSION = 77;
  private static final SessionKey KEY = SessionMasterSecret.of(new byte[16]).keyOf(SESSION);

  /** Builds plausible replies to any datagram. */
  private static List<byte[]> answers(byte[] datagram) {
    if (RegistrationMessage.decode(datagram, datagram.length)
        instanceof RegistrationMessage.Hello hello) {
      return List.of(
          new RegistrationMessage.Challenge(hello.nonce(), 5).encode(),
          new RegistrationMessage.Welcome(hello.nonce(), SESSION, KEY, 1_000).encode(),
          new RegistrationMessage.Welcome(hello.nonce(), SESSION, KEY, 1_000, 400).encode(),
          new RegistrationMessage.Refused(hello.nonce(), 500, "busy").encode());
    }
    int counter = BeatCodec.counter(datagram);
    return List.of(
        BeatCodec.ack(KEY, SESSION, counter, 0, 0),
        BeatCodec.ack(KEY, SESSION, counter, BeatCodec.REGISTER_AGAIN, 5_000),
        BeatCodec.ack(KEY, SESSION, counter, BeatCodec.GO_ELSEWHERE, 10));
  }

  @Test
  void shouldRegisterAFleetAtANodeThatTalksNonsenseFirst() throws Exception {
    try (DatagramSocket node = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      node.setSoTimeout(20_000);
      String args = "--clients=1 --interval=10ms --nodes=127.0.0.1:" + node.getLocalPort();
      Fuzz fuzz = new Fuzz(7);
      try (Fleet fleet = new Fleet(FleetTest.options(args)).start()) {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        for (int asks = 0; fleet.totals.acknowledged < 20; asks++) {
          assertThat(asks).as("questions until twenty beats were acknowledged").isLessThan(20_000);
          packet.setLength(512);
          node.receive(packet);
          byte[] asked = Arrays.copyOf(packet.getData(), packet.getLength());
          List<byte[]> valid = answers(asked);
          for (int i = 0; i < 20; i++) {
            send(node, packet, fuzz.bytes(valid));
          }
          boolean isHello = asked.length >= RegistrationMessage.HELLO_BYTES_MIN;
          send(node, packet, valid.get(isHello ? 1 : 0));
        }
      }
    }
  }

  private static void send(DatagramSocket node, DatagramPacket to, byte[] bytes) throws Exception {
    node.send(new DatagramPacket(bytes, bytes.length, to.getSocketAddress()));
  }

  @Test
  void shouldNotShareASendBufferBetweenDestinations() throws Exception {
    IoEventLoop loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()).next();
    UdpSockets sockets = new UdpSockets(loop, (from, datagram) -> {});
    var first = sockets.socket(new InetSocketAddress("192.0.2.1", 9), 0);
    var second = sockets.socket(new InetSocketAddress("192.0.2.2", 9), 0);
    assertThat(sockets.socket(new InetSocketAddress("192.0.2.1", 9), 0)).isSameAs(first);
    var unresolved = InetSocketAddress.createUnresolved("a", 9);
    assertThat(sockets.send(unresolved, 0, ByteBuffer.allocate(1))).isFalse();
    sockets.closeIf(address -> address.getHostString().equals("192.0.2.1"));
    assertThat(List.of(first.isOpen(), second.isOpen())).containsExactly(false, true);
    assertThat(loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).await(60_000)).isTrue();
    assertThat(second.isOpen()).isFalse();
  }
}
