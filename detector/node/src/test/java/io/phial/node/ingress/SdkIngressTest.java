package io.phial.node.ingress;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.Phial;
import io.phial.node.ingress.tcp.TcpIngress;
import io.phial.node.ingress.udp.ClientKeys;
import io.phial.node.ingress.udp.SessionIssuer;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.protocol.SessionMasterSecret;
import io.phial.testkit.Ports;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The SDK against real ingresses over real sockets. */
@Timeout(60)
class SdkIngressTest {
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);

  /** One node's ingresses. */
  private final class Node {
    final RecordingSink sink = new RecordingSink();
    final int port = Ports.freePort();
    final TcpIngress tcp = OpenIngress.tcp(vertx, OpenIngress.tcpOptions(port), sink, meters);
    final UdpIngress udp = OpenIngress.udp(OpenIngress.udpOptions(port), SECRET, sink, meters);

    void start() throws Exception {
      Await.completed(tcp.start());
      Await.completed(udp.start(java.util.List.of(vertx.getOrCreateContext())));
    }

    void stop() throws Exception {
      Await.completed(tcp.stop());
      Await.completed(udp.stop());
    }

    Endpoint endpoint(String host) {
      return new Endpoint(host, port);
    }
  }

  private final Vertx vertx = Vertx.vertx();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private Node first = new Node();
  private Node second = new Node();
  private final List<Phial> clients = new ArrayList<>();

  /** The second node stays down, or a late ack would send a client there for good. */
  @BeforeEach
  void start() throws Exception {
    first.start();
  }

  @AfterEach
  void stop() throws Exception {
    clients.forEach(Phial::abandon);
    first.stop();
    second.stop();
    Await.completed(vertx.close());
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldRegisterBeatAndSayGoodbye(Transport transport) throws Exception {
    while (!beatsWithoutALateAck(transport)) {
      first.stop();
      second.stop();
      first = new Node();
      second = new Node();
      first.start();
    }
  }

  /** Returns false if the machine held up an ack. The client then rightly tries the other node. */
  private boolean beatsWithoutALateAck(Transport transport) throws Exception {
    second.start();
    AtomicBoolean wasLate = new AtomicBoolean();
    ConnectionStatusListener listener =
        new ConnectionStatusListener() {
          @Override
          public void onSilent(Endpoint node, int unacknowledged) {
            wasLate.set(true);
          }
        };
    Phial phial = connect(transport, "a", "127.0.0.1", listener);
    assertThat(phial.awaitRegistered(Duration.ofSeconds(20))).isTrue();
    Await.isTrue(
        () -> wasLate.get() || (first.sink.beats.get() >= 5 && phial.status().acknowledged() >= 4));

    phial.close();
    // The listener does not hear of a late goodbye, which is repeated at the other node.
    if (wasLate.get() || !second.sink.calls.isEmpty()) {
      return false;
    }

    assertThat(first.sink.specs.get(0).intervalNanos()).isEqualTo(50_000_000);
    assertThat(first.sink.specs.get(0).incarnation()).isEqualTo(9);
    assertThat(phial.status().registrations()).isEqualTo(1);

    String goodbye = transport == Transport.TCP ? "goodbye a" : "goodbye 1";
    assertThat(first.sink.calls).last().isEqualTo(goodbye);
    return true;
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldFailOverWhenItsNodeAnswersNoMore(Transport transport) throws Exception {
    List<String> told = new CopyOnWriteArrayList<>();
    ConnectionStatusListener listener =
        new ConnectionStatusListener() {
          @Override
          public void onRedirected(Endpoint from, Endpoint to) {
            told.add(from.port() + " -> " + to.port());
          }
        };
    Phial phial = connect(transport, "a", "127.0.0.1", listener);
    phial.awaitRegistered(Duration.ofSeconds(20));
    Await.isTrue(() -> first.sink.beats.get() >= 2);
    second.start();
    first.stop();
    Await.isTrue(() -> second.sink.beats.get() >= 3);
    Await.isTrue(() -> phial.status().node().equals(second.endpoint("127.0.0.1")));
    Await.isTrue(() -> !told.isEmpty());
    assertThat(told.get(0)).isEqualTo(first.port + " -> " + second.port);
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldLookNamesUp(Transport transport) throws Exception {
    Phial phial = connect(transport, "a", "localhost", new ConnectionStatusListener() {});
    assertThat(phial.awaitRegistered(Duration.ofSeconds(20))).isTrue();
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldServeManyClientsOnOneThread(Transport transport) throws Exception {
    for (int i = 0; i < 100; i++) {
      connect(transport, "c" + i, "127.0.0.1", new ConnectionStatusListener() {});
    }
    for (Phial phial : clients) {
      assertThat(phial.awaitRegistered(Duration.ofSeconds(20))).isTrue();
    }
    assertThat(
            Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("phial-beats")))
        .hasSize(1)
        .allMatch(Thread::isDaemon);
  }

  @Test
  void shouldRegisterAgainWhenItsSessionIsForgotten() throws Exception {
    Phial phial = connect(Transport.UDP, "a", "127.0.0.1", new ConnectionStatusListener() {});
    phial.awaitRegistered(Duration.ofSeconds(20));
    first.sink.forgetful = true;
    Await.isTrue(() -> phial.status().registrations() >= 2);
    assertThat(first.sink.calls).startsWith("register a", "register a");
  }

  @Test
  void shouldRegisterAgainWhenTheConfiguredSecretIsReplaced() throws Exception {
    var secret = new AtomicReference<>(SessionMasterSecret.of(new byte[16]));
    var issuer =
        new SessionIssuer(
            new ClientKeys(secret::get, 0, () -> true), true, first.sink, first.sink.profiles);
    var udp = new UdpIngress(OpenIngress.udpOptions(0), issuer, first.sink, meters);
    Await.completed(udp.start(List.of(vertx.getOrCreateContext())));
    try (Phial phial =
        Phial.builder()
            .id("a")
            .transport(Transport.UDP)
            .interval(Duration.ofMillis(100))
            .nodes("127.0.0.1:" + udp.port())
            .connect()) {
      phial.awaitRegistered(Duration.ofSeconds(20));
      secret.set(SessionMasterSecret.of("another 16 bytes".getBytes(US_ASCII)));
      Await.isTrue(() -> phial.status().registrations() >= 2);
    } finally {
      Await.completed(udp.stop());
    }
  }

  @Test
  void shouldCloseTheConnectionWithoutAGoodbyeWhenAbandoned() throws Exception {
    Phial phial = connect(Transport.TCP, "a", "127.0.0.1", new ConnectionStatusListener() {});
    phial.awaitRegistered(Duration.ofSeconds(20));
    phial.abandon();
    // After a late ack, the client has had more than one connection.
    Await.isTrue(() -> {
      List<String> calls = List.copyOf(first.sink.calls);
      return 2 * Collections.frequency(calls, "lost a") == calls.size();
    });
    assertThat(first.sink.calls).containsOnly("connect a", "lost a");
  }

  @Test
  void shouldGoOnWhenItsListenerThrows() throws Exception {
    ConnectionStatusListener broken =
        new ConnectionStatusListener() {
          @Override
          public void onAcknowledged(Endpoint node, Duration roundTrip) {
            throw new IllegalStateException("a listener's defect, on purpose");
          }
        };
    Phial phial = connect(Transport.UDP, "a", "127.0.0.1", broken);
    Await.isTrue(() -> phial.status().acknowledged() >= 3);
  }

  private Phial connect(
      Transport transport, String id, String host, ConnectionStatusListener listener) {
    Phial phial =
        Phial.builder()
            .id(id)
            .nodes(List.of(first.endpoint(host), second.endpoint(host)))
            .transport(transport)
            .interval(Duration.ofMillis(50))
            .incarnation(9)
            .listener(listener)
            .connect();
    clients.add(phial);
    return phial;
  }
}
