package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.testkit.Fuzz;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The client survives any response from a node or an impostor. */
class AnswersFuzzTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int SESSION = 77;
  private static final SessionKey KEY = SessionMasterSecret.of(new byte[16]).keyOf(SESSION);
  private static final List<Endpoint> NODES =
      List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));

  /** Returns possible responses to this datagram. */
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

  @Property(tries = 300)
  void shouldBearAnyAnswerToDatagrams(@ForAll long seed) {
    List<byte[]> sent = new ArrayList<>();
    DrivenClient.Network outbox =
        new DrivenClient.Network() {
          @Override
          public void send(int node, byte[] data) {
            sent.add(data);
          }

          @Override
          public boolean isKnown(int node) {
            return true;
          }

          @Override
          public void refresh(int node) {}
        };
    UdpProtocol protocol =
        new UdpProtocol(
            TestOptions.of("a", NODES, Transport.UDP, SECOND, 5),
            new Recorder(),
            new SplittableRandom(seed),
            outbox);
    Fuzz fuzz = new Fuzz(seed);
    long now = seed;
    protocol.start(now);
    for (int i = 0; i < 60; i++) {
      List<byte[]> valid = answers(sent.get(sent.size() - 1));
      byte[] answer = i % 3 == 0 ? valid.get(i / 3 % valid.size()) : fuzz.bytes(valid);
      protocol.onDatagram(i % 3 - 1, answer, answer.length, now);
      now += Math.max(1, protocol.wakeAtNanos() - now);
      protocol.onWake(now);
    }
    assertThat(protocol.isDone()).isFalse();
    assertThat(protocol.status().interval()).isPositive();
  }

  @Property(tries = 300)
  void shouldBearAnyAnswerOverAConnection(@ForAll long seed) {
    TcpActions outbox =
        new TcpActions() {
          @Override
          public void connect(int node) {}

          @Override
          public void learn(Endpoint node) {}

          @Override
          public String network() {
            return "fuzz";
          }

          @Override
          public void write(byte[] bytes) {}

          @Override
          public void disconnect() {}
        };
    TcpProtocol protocol =
        new TcpProtocol(
            TestOptions.of("a", NODES, Transport.TCP, SECOND, 5),
            new Recorder(),
            new SplittableRandom(seed),
            outbox);
    List<byte[]> valid = new ArrayList<>();
    for (String line :
        List.of(
            "ACK\n",
            "INTERVAL 3s\n",
            "MOVED 127.0.0.1:7\n",
            "MOVED [::1]:7\n",
            "ERR busy, retry after 9 ms\n")) {
      valid.add(line.getBytes(StandardCharsets.US_ASCII));
    }
    Fuzz fuzz = new Fuzz(seed);
    long now = seed;
    protocol.start(now);
    for (int i = 0; i < 60; i++) {
      protocol.onConnected(now);
      byte[] answer = fuzz.bytes(valid);
      protocol.onBytes(answer, answer.length, now);
      now += Math.max(1, protocol.wakeAtNanos() - now);
      protocol.onWake(now);
    }
    assertThat(protocol.isDone()).isFalse();
  }
}
