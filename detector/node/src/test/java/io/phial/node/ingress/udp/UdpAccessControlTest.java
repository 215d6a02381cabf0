package io.phial.node.ingress.udp;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.NodeFixture;
import io.phial.node.config.ConfigLoader;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.OpenIngress;
import io.phial.node.ingress.RecordingSink;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UdpAccessControlTest {
  private static final String OLD = "11".repeat(16) + "\n";
  private static final String NEW = "22".repeat(16) + "\n";
  private static final int SESSION = 0x5005;
  private static final Hello HELLO = new Hello(42, 0, 7, 1_000, "shop/a");

  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private Path file;
  private ClientSecrets secrets;
  private ClientKeys keys;
  private volatile boolean mayNameTokens = true;
  private UdpIngress ingress;
  private DatagramSocket socket;
  private SessionKey key;
  private long ticket;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    file = Files.writeString(directory.resolve("secret"), OLD);
    Map<String, String> flags = Map.of("node.id", "n1", "clients.secret-file", file.toString());
    secrets = new ClientSecrets(ConfigLoader.load(null, Map.of(), flags).config().clients());
    key = secrets.get().keyOfId(HELLO.id());
    ticket = secrets.get().ticket(HELLO.id(), SESSION);
    keys = new ClientKeys(secrets, 1, () -> mayNameTokens);
    listen(new SessionIssuer(keys, false, sink, sink.profiles));
  }

  private void listen(SessionIssuer issuer) throws Exception {
    ingress = new UdpIngress(OpenIngress.udpOptions(0), issuer, sink, meters);
    NodeFixture.await(ingress.start(List.of(vertx.getOrCreateContext())));
    socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    socket.connect(InetAddress.getLoopbackAddress(), ingress.port());
    socket.setSoTimeout(20_000);
  }

  @AfterEach
  void stop() throws Exception {
    socket.close();
    NodeFixture.await(ingress.stop());
    NodeFixture.await(vertx.close());
  }

  @Test
  void shouldReportAnUnknownKeyWhenOpen() throws Exception {
    socket.close();
    NodeFixture.await(ingress.stop());
    listen(new SessionIssuer(keys, true, sink, sink.profiles));
    byte[] beat = BeatCodec.beat(key, SESSION, 1);
    assertThat(ask(beat)).isEqualTo(SessionTickets.request(beat));
    assertRejected(SessionTickets.attach(ticket, beat));
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldRefuseAHelloWithoutTheKeyOfItsId() throws Exception {
    assertNeedsToken(HELLO.encode());
    assertNeedsToken(SignedRegistration.encode(new Hello(1, 0, 7, 1_000, "bank/a"), key));
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldAcceptASignedHelloOnlyOnce() throws Exception {
    ClientTraits traits =
        new ClientTraits("p".repeat(16), ClientTraits.Mode.UNSAID, 1, "z".repeat(64));
    Hello longest = new Hello(1, 0, 7, 1_000, "i".repeat(128), traits.withGrace(1_000));
    key = secrets.get().keyOfId(longest.id());
    Hello recorded = challenged(longest);
    Welcome welcome = (Welcome) signed(recorded);
    assertThat(ack(BeatCodec.beat(key, welcome.session(), 1))).isNotNull();
    assertThat(signed(recorded)).isInstanceOf(Challenge.class);
  }

  @Test
  void shouldBindACookieToItsSenderNodeAndTime() {
    SingleUseCookies cookies = new SingleUseCookies();
    long cookie = cookies.issue("a", 0);
    SingleUseCookies elsewhere = new SingleUseCookies();
    assertThat(elsewhere.issue("a", 0)).isNotEqualTo(cookie);
    assertThat(elsewhere.spend(cookie, "a", 0)).isFalse();
    assertThat(cookies.spend(cookie, "b", 0)).isFalse();
    assertThat(cookies.spend(cookie, "a", 20_000_000_000L)).isFalse();
    assertThat(cookies.spend(cookie, "a", 19_000_000_000L)).isTrue();
  }

  @Test
  void shouldAskForATicketOnceAndKeepItBesideAnother() throws Exception {
    byte[] beat = BeatCodec.beat(key, SESSION, 1);
    assertThat(ask(beat)).isEqualTo(SessionTickets.request(beat));
    assertThat(ack(SessionTickets.attach(ticket, beat)).renewKey()).isFalse();
    byte[] other = BeatCodec.beat(secrets.get().keyOfId("b"), SESSION, 1);
    assertThat(ask(SessionTickets.attach(secrets.get().ticket("b", SESSION), other))).hasSize(10);
    assertThat(ack(beat)).isNotNull();
    assertThat(ask(other)).hasSize(10);
  }

  @Test
  void shouldAcceptNoOtherSessionAndNoKeyOfAnOpenNode() throws Exception {
    byte[] open = BeatCodec.goodbye(secrets.get().keyOf(SESSION), SESSION, 1);
    assertRejected(SessionTickets.attach(ticket, BeatCodec.goodbye(key, SESSION + 1, 1)));
    assertRejected(SessionTickets.attach(ticket, open));
    send(SessionTickets.attach(ticket, new byte[0]));
    for (int length = 10; length < 150; length += 9) {
      assertRejected(SessionTickets.attach(ticket, new byte[length]));
    }
    assertThat(ask(open)).isEqualTo(SessionTickets.request(open));
    assertThat(sink.calls).isEmpty();
    assertThat(meters.get("phial_ingress_errors").counter().count()).isZero();
  }

  @Test
  void shouldAcceptAnOldKeyUntilItsSecretLeavesTheFile() throws Exception {
    secrets.watch(vertx, Duration.ofMillis(10), meters);
    byte[] beat = BeatCodec.beat(key, SESSION, 1);
    rewrite("broken", "failed");
    rewrite(OLD + NEW, "changed");
    assertThat(ack(SessionTickets.attach(ticket, beat)).renewKey()).isFalse();

    rewrite(NEW + OLD, "changed");
    assertThat(ack(beat).renewKey()).isTrue();
    Welcome welcome = (Welcome) signed(challenged(HELLO));
    assertThat(ack(BeatCodec.beat(key, welcome.session(), 1)).renewKey()).isTrue();

    rewrite(NEW, "changed");
    assertThat(ack(beat)).isNull();
    assertRejected(SessionTickets.attach(ticket, beat));
    assertNeedsToken(SignedRegistration.encode(HELLO, key));
  }

  @Test
  void shouldDropTheExcessOfOneSessionOnly() throws Exception {
    var throttled = meters.get("phial_ingress_throttled").counter();
    long beganNanos = System.nanoTime();
    for (int counter = 1; counter < 30_000 && throttled.count() < 100; counter++) {
      send(SessionTickets.attach(ticket, BeatCodec.beat(key, SESSION, counter)));
      if (counter % 50 == 0) {
        // Wait for the node, so that the kernel drops nothing.
        double sent = counter;
        Await.until(() -> sink.beats.get() + throttled.count(), sent);
      }
    }
    assertThat(throttled.count()).isGreaterThanOrEqualTo(100);
    assertThat((double) sink.beats.get())
        .isLessThan(257 + 128 * (System.nanoTime() - beganNanos) / 1e9);

    socket.close();
    socket = new DatagramSocket();
    socket.connect(InetAddress.getLoopbackAddress(), ingress.port());
    socket.setSoTimeout(20_000);
    key = secrets.get().keyOfId("bank/a");
    long other = secrets.get().ticket("bank/a", SESSION);
    assertThat(ack(SessionTickets.attach(other, BeatCodec.beat(key, SESSION, 1)))).isNotNull();
  }

  /** Takes the key that a token gets, and returns the beat of its session. */
  private byte[] fetchKey(String token) throws Exception {
    var welcome =
        (Welcome) NodeFixture.await(ingress.issuer().register(HELLO, "", token)).message();
    key = welcome.key();
    ticket = welcome.ticket();
    return BeatCodec.beat(key, welcome.session(), 1);
  }

  @Test
  void shouldEndOnlyTheKeyOfARevokedToken() throws Exception {
    byte[] kept = fetchKey("kept");
    SessionKey keptKey = key;
    byte[] leaked = fetchKey("leaked");
    int session = BeatCodec.session(leaked);
    assertThat(signed(challenged(HELLO))).isInstanceOf(Welcome.class);
    sink.calls.clear();

    keys.revoke("leaked", System.nanoTime() - ClientKeys.GRACE_NANOS);

    assertThat(ask(leaked)).isEqualTo(SessionTickets.request(leaked));
    for (byte[] datagram :
        List.of(
            leaked,
            BeatCodec.goodbye(key, session, 1),
            BeatCodec.failure(key, session, 1, "forged"),
            BeatCodec.announcement(key, session, 1, 60_000))) {
      assertThat(ack(SessionTickets.attach(ticket, datagram)).registerAgain()).isTrue();
    }
    assertNeedsToken(SignedRegistration.encode(HELLO, key));
    assertThat(sink.calls).isEmpty();
    assertThat(sink.beats).hasValue(0);
    key = keptKey;
    assertThat(ack(kept).registerAgain()).isFalse();
    assertThat(signed(challenged(HELLO))).isInstanceOf(Welcome.class);
  }

  @Test
  void shouldCountOnlyBeatsWhileAClientReplacesItsRevokedKey() throws Exception {
    byte[] beat = fetchKey("replaced");
    byte[] goodbye = BeatCodec.goodbye(key, BeatCodec.session(beat), 1);
    sink.calls.clear();

    keys.revoke("replaced", System.nanoTime());

    assertThat(ack(SessionTickets.attach(ticket, goodbye)).registerAgain()).isTrue();
    assertNeedsToken(SignedRegistration.encode(HELLO, key));
    assertThat(sink.calls).isEmpty();
    assertThat(ack(SessionTickets.attach(ticket, beat)).registerAgain()).isTrue();
    Await.until(sink.beats::get, 1);
  }

  @Test
  void shouldGiveNoGraceForARevocationFromBeforeItsStart() throws Exception {
    keys.revoke("old", System.nanoTime());
    byte[] beat = fetchKey("old");

    assertThat(ack(SessionTickets.attach(ticket, beat)).registerAgain()).isTrue();
    assertNeedsToken(SignedRegistration.encode(HELLO, key));
    assertThat(sink.beats).hasValue(0);
  }

  @Test
  void shouldTakeTheHelloOfAKeyFromAnotherNodeAfterItsTicket() throws Exception {
    ClientKey elsewhere = keys.keyFor(HELLO.id(), "token");
    key = elsewhere.key();
    ticket = elsewhere.secret().ticket(elsewhere.holder(), SESSION);
    assertNeedsToken(SignedRegistration.encode(HELLO, key));

    ack(SessionTickets.attach(ticket, BeatCodec.beat(key, SESSION, 1)));

    assertThat(signed(challenged(HELLO))).isInstanceOf(Welcome.class);
    assertNeedsToken(SignedRegistration.encode(new Hello(1, 0, 7, 1_000, "bank/a"), key));
  }

  @Test
  void shouldUseOnlyKeysThatAllNodesAccept() throws Exception {
    fetchKey("token");

    mayNameTokens = false;

    assertNeedsToken(SignedRegistration.encode(HELLO, key));
    fetchKey("token");
    assertThat(key).isEqualTo(secrets.get().keyOfId(HELLO.id()));
  }

  private void rewrite(String text, String result) throws Exception {
    var reloads = meters.counter("phial.clients.secret.reloads", "result", result);
    double before = reloads.count();
    Files.move(
        Files.writeString(file.resolveSibling("next"), text), file, StandardCopyOption.ATOMIC_MOVE);
    NodeFixture.until("a reload", () -> reloads.count() > before);
  }

  private void assertRejected(byte[] data) throws IOException {
    assertThat(ask(data)).isEqualTo(Arrays.copyOf(data, SessionTickets.HEADER_BYTES));
  }

  private void assertNeedsToken(byte[] hello) throws IOException {
    byte[] reply = ask(hello);
    assertThat(((Refused) RegistrationMessage.decode(reply, reply.length)).reason())
        .isEqualTo(Refused.TOKEN_REQUIRED);
  }

  private Hello challenged(Hello hello) throws IOException {
    return hello.withCookie(((Challenge) signed(hello)).cookie());
  }

  private RegistrationMessage signed(Hello hello) throws IOException {
    byte[] reply = ask(SignedRegistration.encode(hello, key));
    return SignedRegistration.decode(reply, reply.length, key);
  }

  private BeatCodec.Ack ack(byte[] beat) throws IOException {
    byte[] reply = ask(beat);
    return BeatCodec.readAck(key, 1, reply, reply.length);
  }

  private byte[] ask(byte[] data) throws IOException {
    send(data);
    DatagramPacket reply = new DatagramPacket(new byte[512], 512);
    socket.receive(reply);
    assertThat(reply.getLength()).as("no amplification").isLessThanOrEqualTo(data.length);
    return Arrays.copyOf(reply.getData(), reply.getLength());
  }

  private void send(byte[] data) throws IOException {
    socket.send(new DatagramPacket(data, data.length));
  }
}
