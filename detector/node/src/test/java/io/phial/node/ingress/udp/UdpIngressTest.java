package io.phial.node.ingress.udp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.report.Reply;
import io.phial.node.datagram.DatagramPort;
import io.phial.node.datagram.PortOptions;
import io.phial.node.eventloop.Loop;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.OpenIngress;
import io.phial.node.ingress.RecordingSink;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class UdpIngressTest {
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final int SESSION = 0x5005;
  private static final SessionKey KEY = SECRET.keyOf(SESSION);

  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Context loop = vertx.getOrCreateContext();
  private UdpIngress ingress;
  private DatagramSocket socket;

  @BeforeEach
  void start() throws Exception {
    start(OpenIngress.udpOptions(0));
    socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    socket.setSoTimeout(20_000);
  }

  private void start(UdpIngressOptions options) throws Exception {
    if (ingress != null) {
      Await.completed(ingress.stop());
    }
    ingress = OpenIngress.udp(options, SECRET, sink, meters);
    Await.completed(ingress.start(List.of(loop)));
  }

  @AfterEach
  void stop() throws Exception {
    socket.close();
    Await.completed(ingress.stop());
    Await.completed(vertx.close());
  }

  @Test
  void shouldRegisterThroughAChallenge() throws Exception {
    var hello = new RegistrationMessage.Hello(42, 0, 7, 1_000, "sensor-1");
    send(hello.encode());
    var challenge = (RegistrationMessage.Challenge) receiveRegistration();
    assertThat(challenge.nonce()).isEqualTo(42);
    assertThat(sink.calls).isEmpty();

    send(hello.withCookie(challenge.cookie()).encode());
    var welcome = (RegistrationMessage.Welcome) receiveRegistration();
    assertThat(welcome.nonce()).isEqualTo(42);
    assertThat(welcome.intervalMillis()).isEqualTo(1_000);
    assertThat(welcome.key()).isEqualTo(SECRET.keyOf(welcome.session()));
    assertThat(sink.calls).containsExactly("register sensor-1");
    assertThat(sink.specs.get(0).incarnation()).isEqualTo(7);

    send(BeatCodec.beat(welcome.key(), welcome.session(), 1));
    byte[] ack = receive();
    assertThat(BeatCodec.readAck(welcome.key(), 1, ack, ack.length)).isNotNull();
    assertThat(sink.beats.get()).isEqualTo(1);
  }

  @Test
  void shouldTakeGoodbyesAndPayloads() throws Exception {
    send(BeatCodec.beat(KEY, SESSION, 1, new byte[] {1, 2, 3}));
    assertThat(receive()).hasSize(10);
    send(BeatCodec.goodbye(KEY, SESSION, 2));
    assertThat(receive()).hasSize(10);
    assertThat(sink.calls).containsExactly("goodbye 5");
    assertThat(count("beats")).isEqualTo(1);
    assertThat(count("goodbyes")).isEqualTo(1);
  }

  @Test
  void shouldNotAcknowledgeWhatItCannotRoute() throws Exception {
    int other = SESSION + 1;
    sink.unroutableSession = other;
    send(BeatCodec.beat(SECRET.keyOf(other), other, 1));
    send(BeatCodec.goodbye(SECRET.keyOf(other), other, 2));
    send(BeatCodec.beat(KEY, SESSION, 3));
    assertThat(BeatCodec.session(receive())).isEqualTo(SESSION);
    assertThat(count("unroutable")).isEqualTo(2);
  }

  @Test
  void shouldAskUnknownSessionsToRegisterAgain() throws Exception {
    sink.forgetful = true;
    ingress.drain();
    send(BeatCodec.beat(KEY, SESSION, 1));
    byte[] data = receive();
    BeatCodec.Ack ack = BeatCodec.readAck(KEY, 1, data, data.length);
    assertThat(ack).isNotNull();
    assertThat(ack.registerAgain()).isTrue();
    assertThat(ack.goElsewhere()).isTrue();
    assertThat(count("unknown_session")).isEqualTo(1);
  }

  /** The previous secret is still accepted after a rotation. */
  @Test
  void shouldTakeBeatsWithAnEarlierKeyAndAskForRegistrationNowAndThen() throws Exception {
    Await.completed(ingress.stop());
    byte[] other = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};
    SessionMasterSecret changed = SessionMasterSecret.of(other).beside(List.of(SECRET));
    ingress = OpenIngress.udp(OpenIngress.udpOptions(0), changed, sink, meters);
    Await.completed(ingress.start(List.of(loop)));
    int asked = 0;
    for (int i = 1; i <= 32; i++) {
      send(BeatCodec.beat(KEY, SESSION, i));
      BeatCodec.Ack ack = BeatCodec.readAck(KEY, i, receive(), 10);
      assertThat(ack).isNotNull();
      asked += ack.registerAgain() ? 1 : 0;
    }
    assertThat(asked).isEqualTo(2);
    send(BeatCodec.goodbye(KEY, SESSION, 33));
    assertThat(BeatCodec.readAck(KEY, 33, receive(), 10)).isNotNull();
    var welcome = (RegistrationMessage.Welcome) register("a");
    assertThat(welcome.key()).isEqualTo(changed.keyOf(welcome.session()));
    assertThat(count("bad_mac")).isZero();
  }

  @Test
  void shouldAnswerAQuietBeatOnlyWithNews() throws Exception {
    send(BeatCodec.quietBeat(KEY, SESSION, 1));
    send(BeatCodec.beat(KEY, SESSION, 2));
    assertThat(BeatCodec.readAck(KEY, 2, receive(), 10)).isNotNull();

    sink.forgetful = true;
    send(BeatCodec.quietBeat(KEY, SESSION, 3));
    var ack = BeatCodec.readAck(KEY, 3, receive(), 10);
    assertThat(ack).isNotNull();
    assertThat(ack.registerAgain()).isTrue();
    assertThat(count("beats")).isEqualTo(3);
  }

  @Test
  void shouldRejectWrongMacsAndAnswerNothingToNoise() throws Exception {
    byte[] wrong = BeatCodec.beat(KEY, SESSION, 1);
    wrong[9] ^= 1;
    send(wrong);
    assertThat(receive()).isEqualTo(SessionTickets.request(wrong));
    byte[] goodbye = BeatCodec.goodbye(KEY, SESSION, 1);
    goodbye[13] ^= 1;
    send(goodbye);
    assertThat(receive()).isEqualTo(SessionTickets.request(goodbye));
    for (int length = 0; length < 10; length++) {
      send(Arrays.copyOf(BeatCodec.beat(KEY, SESSION, 1), length));
    }
    byte[] hello = new RegistrationMessage.Hello(42, 0, 7, 1_000, "sensor-1").encode();
    send(Arrays.copyOf(hello, 63));
    send(new RegistrationMessage.Challenge(42, 7).encode());
    send(new byte[1_400]);
    // If the next reply is for this beat, none of the datagrams above got one.
    send(BeatCodec.beat(KEY, SESSION, 9));
    byte[] ack = receive();
    assertThat(BeatCodec.readAck(KEY, 9, ack, ack.length)).isNotNull();
    assertThat(count("bad_mac")).isEqualTo(2);
    assertThat(count("malformed")).isEqualTo(12);
    assertThat(count("oversized")).isEqualTo(1);
    assertThat(sink.calls).isEmpty();
    assertThat(sink.beats.get()).isEqualTo(1);
  }

  @Test
  void shouldSurviveRandomDatagrams() throws Exception {
    SplittableRandom random = new SplittableRandom(59);
    for (int i = 0; i < 1_000; i++) {
      byte[] noise = new byte[random.nextInt(90)];
      random.nextBytes(noise);
      send(noise);
      if (i % 50 == 0) {
        send(BeatCodec.beat(KEY, SESSION, i));
        byte[] ack = receive();
        while (ack.length == SessionTickets.REQUEST_BYTES) {
          ack = receive(); // Some noise looks like a beat with a wrong MAC.
        }
        assertThat(BeatCodec.readAck(KEY, i, ack, ack.length)).isNotNull();
      }
    }
    assertThat(sink.calls).isEmpty();
    assertThat(sink.beats.get()).isEqualTo(20);
    assertThat(count("errors")).isZero();
  }

  @Test
  void shouldPassRepeatsToTheSinkWhichKnowsThem() throws Exception {
    byte[] beat = BeatCodec.beat(KEY, SESSION, 1);
    send(beat);
    receive();
    send(beat);
    assertThat(receive()).hasSize(beat.length);
    assertThat(sink.beats.get()).isEqualTo(2);
  }

  @Test
  void shouldShareThePortAmongLoops() throws Exception {
    Vertx nativeVertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    UdpIngress shared = OpenIngress.udp(OpenIngress.udpOptions(0), SECRET, sink, meters);
    try {
      List<Context> loops = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        loops.add(((VertxInternal) nativeVertx).createEventLoopContext());
      }
      Await.completed(shared.start(loops));
      assertThat(shared.sockets()).isEqualTo(nativeVertx.isNativeTransportEnabled() ? 3 : 1);
      for (int i = 0; i < 20; i++) {
        try (DatagramSocket other = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
          other.setSoTimeout(20_000);
          byte[] beat = BeatCodec.beat(KEY, SESSION, i);
          other.send(
              new DatagramPacket(
                  beat, beat.length, InetAddress.getLoopbackAddress(), shared.port()));
          DatagramPacket answer = new DatagramPacket(new byte[200], 200);
          other.receive(answer);
          assertThat(BeatCodec.readAck(KEY, i, answer.getData(), answer.getLength())).isNotNull();
        }
      }
      assertThat(sink.beats.get()).isEqualTo(20);
      UdpIngress second =
          OpenIngress.udp(OpenIngress.udpOptions(shared.port()), SECRET, sink, meters);
      assertThat(Await.failure(second.start(loops))).hasMessageContaining("in use");
    } finally {
      Await.completed(shared.stop());
      Await.completed(nativeVertx.close());
    }
  }

  @Test
  void shouldWelcomeWithTheIntervalThatTheOwnerChose() throws Exception {
    sink.acceptedMillis = 4_000;
    assertThat(((RegistrationMessage.Welcome) register("a")).intervalMillis()).isEqualTo(4_000);
  }

  @Test
  void shouldTellRefusals() throws Exception {
    sink.full = true;
    var refused = (RegistrationMessage.Refused) register("a");
    assertThat(refused.reason()).isEqualTo("no room");
    assertThat(refused.retryAfterMillis()).isEqualTo(1_500);
    assertThat(count("refused")).isEqualTo(1);
  }

  @Test
  void shouldSayLaterAtTheFirstDatagram() throws Exception {
    sink.later = new Reply.Refused("busy", 700);
    send(new RegistrationMessage.Hello(1, 0, 1, 0, "a").encode());
    byte[] reply = receive();
    assertThat(RegistrationMessage.decode(reply, reply.length))
        .isEqualTo(new RegistrationMessage.Refused(1, 700, "busy"));
    assertThat(sink.specs).isEmpty();
  }

  @Test
  void shouldCountWhatTheKernelDropsWhileTheLoopIsBusy() throws Exception {
    Vertx nativeVertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    CountDownLatch busy = new CountDownLatch(1);
    SimpleMeterRegistry own = new SimpleMeterRegistry();
    UdpIngress small =
        OpenIngress.udp(new UdpIngressOptions("127.0.0.1", 0, 4_096, 1 << 16), SECRET, sink, own);
    try {
      assumeTrue(nativeVertx.isNativeTransportEnabled(), "native transport");
      Context one = nativeVertx.getOrCreateContext();
      Await.completed(small.start(List.of(one)));
      assertThat(own.get("phial_ingress_unread").functionCounter().count()).isZero();
      one.runOnContext(_ -> {
        try {
          busy.await();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      });
      byte[] beat = BeatCodec.beat(KEY, SESSION, 1);
      for (int i = 0; i < 500; i++) {
        socket.send(
            new DatagramPacket(beat, beat.length, InetAddress.getLoopbackAddress(), small.port()));
      }
      assertThat(own.get("phial_ingress_unread").functionCounter().count()).isBetween(1.0, 500.0);
      busy.countDown();
      Await.isTrue(() -> sink.hasDropped);
    } finally {
      busy.countDown();
      Await.completed(small.stop());
      Await.completed(nativeVertx.close());
    }
  }

  @Test
  void shouldNotTakeACorruptDatagramForOverload() throws Exception {
    Vertx nativeVertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    SimpleMeterRegistry own = new SimpleMeterRegistry();
    UdpIngress idle =
        OpenIngress.udp(new UdpIngressOptions("127.0.0.1", 0, 1 << 17, 1 << 16), SECRET, sink, own);
    try {
      assumeTrue(nativeVertx.isNativeTransportEnabled(), "native transport");
      Await.completed(idle.start(List.of(nativeVertx.getOrCreateContext())));
      String send =
          """
          import socket, struct, time
          raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
          for i in range(5):
            raw.sendto(struct.pack('>4H', 9, %s, 108, 1) + bytes(100), ('127.0.0.1', 0))
            time.sleep(.25)
          """
              .formatted(idle.port());
      assumeTrue(new ProcessBuilder("python3", "-c", send).start().waitFor() == 0, "raw sockets");
      Await.isTrue(() -> own.get("phial_ingress_unread").functionCounter().count() > 0);
      assertThat(sink.hasDropped).isFalse();
    } finally {
      Await.completed(idle.stop());
      Await.completed(nativeVertx.close());
    }
  }

  @Test
  void shouldReportDropsWhenAFewLargeDatagramsHaveFilledTheSocket() throws Exception {
    Vertx nativeVertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    var options = new UdpIngressOptions("127.0.0.1", 0, 1 << 17, 1 << 16);
    UdpIngress full = OpenIngress.udp(options, SECRET, sink, new SimpleMeterRegistry());
    try {
      assumeTrue(nativeVertx.isNativeTransportEnabled(), "native transport");
      Context own = nativeVertx.getOrCreateContext();
      Await.completed(full.start(List.of(own)));
      var large =
          new DatagramPacket(new byte[60_000], 60_000, socket.getLocalAddress(), full.port());
      // On the socket's own loop, so that nothing is read meanwhile.
      own.runOnContext(v -> {
        for (int i = 0; i < 20; i++) {
          assertThatCode(() -> socket.send(large)).doesNotThrowAnyException();
        }
      });
      Await.isTrue(() -> sink.hasDropped);
    } finally {
      Await.completed(full.stop());
      Await.completed(nativeVertx.close());
    }
  }

  @Test
  void shouldAnswerABeatBeforeTheHellosThatCameEarlier() throws Exception {
    int hellos = 40;
    HeldLoop held = new HeldLoop(new ConcurrentLinkedQueue<>());
    var address = new InetSocketAddress(socket.getLocalAddress(), 0);
    var options = new PortOptions(address, false, 1_500, 1 << 20, 1 << 20);
    DatagramPort port = Await.completed(DatagramPort.open(loop, options, ingress.newHandler(held)));
    try {
      socket.connect(socket.getLocalAddress(), port.port());
      for (int i = 0; i < hellos; i++) {
        String id = "crowd-" + i;
        long cookie = SECRET.cookie("127.0.0.1 " + socket.getLocalPort(), id, held.epochMillis());
        byte[] hello = new RegistrationMessage.Hello(i + 1, cookie, 1, 0, id).encode();
        socket.send(new DatagramPacket(hello, hello.length));
      }
      byte[] beat = BeatCodec.beat(KEY, SESSION, 1);
      socket.send(new DatagramPacket(beat, beat.length));
      assertThat(BeatCodec.session(receive())).isEqualTo(SESSION);
      assertThat(sink.specs).isEmpty();

      loop.runOnContext(_ -> List.copyOf(held.tasks()).forEach(Runnable::run));
      Await.isTrue(() -> sink.specs.size() == hellos);
    } finally {
      Await.completed(port.close());
    }
  }

  /** Holds back all work that a handler leaves for a later turn. */
  private record HeldLoop(Queue<Runnable> tasks) implements Loop {
    @Override
    public long nowNanos() {
      return System.nanoTime();
    }

    @Override
    public long epochMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public void later(long millis, Runnable task) {
      tasks.add(task);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"goodbye", "announcement"})
  void shouldAcknowledgeADurableReportOnlyOnceItIsConfirmed(String kind) throws Exception {

    sink.withholding = true;
    for (int counter = 1; counter <= 4; counter++) {
      send(
          kind.equals("goodbye")
              ? BeatCodec.goodbye(KEY, SESSION, counter)
              : BeatCodec.announcement(KEY, SESSION, counter, 60_000));
    }
    send(BeatCodec.beat(KEY, SESSION, 5));
    assertThat(BeatCodec.readAck(KEY, 5, receive(), 10))
        .as("a plain beat does not wait")
        .isNotNull();

    sink.reply(RecordingSink.NO_ROOM);
    sink.reply(Reply.Status.OUTDATED);
    sink.reply(Reply.Status.UNKNOWN);
    assertThat(BeatCodec.readAck(KEY, 3, receive(), 10).registerAgain()).isTrue();
    sink.reply(new Reply.Applied(0, 5_000));
    BeatCodec.Ack ack = BeatCodec.readAck(KEY, 4, receive(), 10);
    assertThat(ack.registerAgain()).isFalse();
    assertThat(ack.intervalCode()).as("50 units of 100 ms").isEqualTo(0x132);
  }

  @Test
  void shouldBoundTheDurableReportsThatWait() throws Exception {
    sink.withholding = true;
    for (int i = 0; i <= DatagramHandler.DURABLE_REPORTS_MAX; i++) {
      send(BeatCodec.goodbye(KEY, SESSION, 1));
      // The round trip keeps the kernel's buffer from overflowing.
      if (i % 64 == 0) {
        send(BeatCodec.beat(KEY, SESSION, 2));
        receive();
      }
    }
    assertThat(count("dropped")).isEqualTo(1);
  }

  private RegistrationMessage register(String id) throws IOException {
    var hello = new RegistrationMessage.Hello(1, 0, 1, 0, id);
    send(hello.encode());
    var challenge = (RegistrationMessage.Challenge) receiveRegistration();
    send(hello.withCookie(challenge.cookie()).encode());
    return receiveRegistration();
  }

  private double count(String name) {
    return meters.counter("phial_ingress_" + name, "transport", "udp").count();
  }

  private void send(byte[] data) throws IOException {
    socket.send(
        new DatagramPacket(data, data.length, InetAddress.getLoopbackAddress(), ingress.port()));
  }

  private byte[] receive() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[200], 200);
    socket.receive(packet);
    return Arrays.copyOf(packet.getData(), packet.getLength());
  }

  private RegistrationMessage receiveRegistration() throws IOException {
    byte[] data = receive();
    return RegistrationMessage.decode(data, data.length);
  }
}
