package io.phial.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.testkit.Fuzz;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The fleet survives arbitrary replies from a node. */
class UdpFleetFuzzTest {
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
      try (Fleet<?> fleet = Fleet.start(FleetTest.options(args))) {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        for (int asks = 0; fleet.totals.acknowledged() < 20; asks++) {
          assertThat(asks).as("questions until twenty beats were acknowledged").isLessThan(20_000);
          packet.setLength(512);
          node.receive(packet);
          byte[] asked = Arrays.copyOf(packet.getData(), packet.getLength());
          List<byte[]> valid = answers(asked);
          for (int i = 0; i < 20; i++) {
            send(node, packet, fuzz.bytes(valid));
          }
          send(
              node, packet, valid.get(asked.length >= RegistrationMessage.HELLO_BYTES_MIN ? 1 : 0));
        }
      }
    }
  }

  private static void send(DatagramSocket node, DatagramPacket to, byte[] bytes) throws Exception {
    node.send(new DatagramPacket(bytes, bytes.length, to.getSocketAddress()));
  }
}
