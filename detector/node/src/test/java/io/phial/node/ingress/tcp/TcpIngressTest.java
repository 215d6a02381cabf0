package io.phial.node.ingress.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.report.Reply;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.DeafPeer;
import io.phial.node.ingress.OpenIngress;
import io.phial.node.ingress.RecordingSink;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
class TcpIngressTest {
  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<Client> clients = new ArrayList<>();
  private TcpIngress ingress;

  @BeforeEach
  void start() throws Exception {
    start(OpenIngress.tcpOptions(0));
  }

  private void start(TcpIngressOptions options) throws Exception {
    if (ingress != null) {
      Await.completed(ingress.stop());
    }
    ingress = OpenIngress.tcp(vertx, options, sink, meters);
    Await.completed(ingress.start());
  }

  @AfterEach
  void stop() throws Exception {
    for (Client client : clients) {
      client.close();
    }
    Await.completed(ingress.stop());
    Await.completed(vertx.close());
  }

  @Test
  void shouldServeThePlainProgram() throws Exception {
    Client client = client();
    for (int i = 0; i < 3; i++) {
      client.send("HEARTBEAT");
      assertThat(client.read(3)).isEqualTo("ACK");
    }
    assertThat(sink.specs).hasSize(1);
    assertThat(sink.specs.get(0).anonymous()).isTrue();
    assertThat(sink.specs.get(0).id()).isEqualTo("tcp:127.0.0.1:" + client.socket.getLocalPort());
    client.close();
    Await.until(() -> sink.calls, List.of("connect anonymous", "lost anonymous"));
    assertThat(count("beats")).isEqualTo(3);
  }

  @Test
  void shouldNotShareItsLoopWithWhoeverIsStartedBesideIt() throws Exception {
    TcpIngress first = OpenIngress.tcp(vertx, OpenIngress.tcpOptions(0), sink, meters);
    TcpIngress second = OpenIngress.tcp(vertx, OpenIngress.tcpOptions(0), sink, meters);
    Promise<Void> started = Promise.promise();
    vertx.runOnContext(
        _ -> Future.all(first.start(), second.start()).<Void>mapEmpty().onComplete(started));
    Await.completed(started.future());
    for (TcpIngress each : List.of(first, second)) {
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), each.port())) {
        client.getOutputStream().write("HEARTBEAT\n".getBytes(StandardCharsets.US_ASCII));
        assertThat(client.getInputStream().read()).isEqualTo('A');
      }
      Await.completed(each.stop());
    }
    assertThat(sink.threads).hasSize(2);
  }

  @Test
  void shouldServeSplitAndCoalescedWrites() throws Exception {
    Client client = client();
    client.send("HEAR");
    client.send("TBEATHEARTBEAT");
    assertThat(client.read(6)).isEqualTo("ACKACK");
    client.send("HEARTBEAT\r\nHEARTBEAT\nPING\n");
    assertThat(client.read(13)).isEqualTo("ACK\nACK\nPONG\n");
    assertThat(count("beats")).isEqualTo(4);
  }

  @Test
  void shouldRegisterNamedClients() throws Exception {
    // No minimum gap, because the two beats below may arrive within a millisecond.
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 60_000, 8, 0, true));
    Client client = client();
    client.send("HEARTBEAT worker interval=30s incarnation=3\n");
    assertThat(client.read(4)).isEqualTo("ACK\n");
    client.send("HEARTBEAT\n");
    assertThat(client.read(4)).isEqualTo("ACK\n");

    Await.until(sink.beats::get, 1);
    assertThat(sink.calls).containsExactly("connect worker");
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(30_000_000_000L);
    assertThat(sink.specs.get(0).incarnation()).isEqualTo(3);
    assertThat(sink.specs.get(0).anonymous()).isFalse();
    client.send("BYE\n");
    assertThat(client.line()).isEqualTo("OK");
    assertThat(client.atEnd()).isTrue();
    assertThat(sink.calls).containsExactly("connect worker", "goodbye worker");
  }

  @Test
  void shouldRegisterOnlyWhoDeclaresSomethingNew() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 60_000, 8, 0, true));
    Client client = client();
    for (int i = 0; i < 3; i++) {
      client.send("HEARTBEAT worker interval=30s profile=iot nat=4m\n");
      assertThat(client.read(4)).isEqualTo("ACK\n");
    }
    assertThat(sink.specs).hasSize(1);
    assertThat(sink.beats.get()).as("the first one counts as registration").isEqualTo(2);
    client.send("HEARTBEAT worker mode=background\n");
    assertThat(client.read(4)).isEqualTo("ACK\n");
    assertThat(sink.specs).hasSize(2);
  }

  @Test
  void shouldTakeOneByteBeats() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 60_000, 8, 0, true));
    Client client = client();
    client.send("HEARTBEAT tiny interval=30s\n");
    assertThat(client.line()).isEqualTo("ACK");
    client.send(".");
    assertThat(client.read(1)).isEqualTo(".");
    Await.until(sink.beats::get, 1);
  }

  @Test
  void shouldAskThoseWhoAnswer() throws Exception {
    // No minimum gap, because after a delay two pings wait and are answered at once.
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 60_000, 8, 0, true));
    Client client = client();
    client.send("HEARTBEAT lazy interval=300ms can=ping\n");
    assertThat(client.line()).isEqualTo("ACK");
    for (int i = 1; i <= 2; i++) {
      assertThat(client.line()).isEqualTo("PING");
      client.send("PONG\n");
      Await.until(sink.beats::get, i);
    }
  }

  @Test
  void shouldAskAsOftenAsTheClientDeclaresLater() throws Exception {
    Client client = client();
    client.send("HEARTBEAT lazy interval=10m can=ping\n");
    assertThat(client.line()).isEqualTo("ACK");
    client.send("HEARTBEAT interval=200ms\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("PING");
  }

  @Test
  void shouldAskAgainWhenASilenceEndsEarly() throws Exception {
    Client client = client();
    client.send("HEARTBEAT lazy interval=200ms can=ping quiet=30m\n");
    assertThat(client.line()).isEqualTo("ACK");
    client.send("HEARTBEAT\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("PING");
  }

  @Test
  void shouldAskNobodyElse() throws Exception {
    Client client = client();
    client.send("HEARTBEAT plain interval=100ms\n");
    assertThat(client.line()).isEqualTo("ACK");
    client.socket.setSoTimeout(700);
    org.assertj.core.api.Assertions.assertThatThrownBy(() -> client.read(1))
        .isInstanceOf(java.net.SocketTimeoutException.class);
  }

  @Test
  void shouldTellAnIntervalBehindTheAck() throws Exception {
    Client client = client();
    for (int i = 0; i < 2; i++) {
      client.send("HEARTBEAT 20s/a interval=1s can=interval\n");
      assertThat(client.line()).isEqualTo("ACK");
      if (i == 0) {
        assertThat(client.line()).isEqualTo("INTERVAL 20000ms");
        sink.listeners.get(0).interval(sink.specs.get(0), 40_000);
        assertThat(client.line()).isEqualTo("INTERVAL 40000ms");
      }
    }
    assertThat(sink.specs).as("it repeats what it declared, not what it was told").hasSize(1);
    assertThat(sink.specs.get(0).preferences().follows()).isTrue();

    client.send("HEARTBEAT interval=2s\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("INTERVAL 20000ms");
    sink.listeners.get(1).interval(sink.specs.get(0), 60_000);
    sink.listeners.get(1).interval(sink.specs.get(1), 30_000);
    assertThat(client.line()).as("not what was meant for before").isEqualTo("INTERVAL 30000ms");
  }

  @Test
  void shouldTellNobodyElseAnInterval() throws Exception {
    Client plain = client();
    plain.send("HEARTBEAT 20s/plain interval=1s can=ping,moved\nPING\n");
    assertThat(plain.read(9)).isEqualTo("ACK\nPONG\n");
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(1_000_000_000L);
    Client hidden = client();
    hidden.send("HEARTBEAT 20s/hidden interval=1m mode=background can=interval\nPING\n");
    assertThat(hidden.read(9)).as("it knows its way best").isEqualTo("ACK\nPONG\n");
    assertThat(sink.specs.get(1).intervalNanos()).isEqualTo(60_000_000_000L);
  }

  @Test
  void shouldTellNoIntervalInTheMiddleOfAnAnswer() throws Exception {
    Client client = client();
    client.send("HEARTBEAT a can=interval\nHEARTBEAT");
    assertThat(client.read(7)).isEqualTo("ACK\nACK");
    sink.listeners.get(0).interval(sink.specs.get(0), 40_000);
    client.send("\nPING\n");
    assertThat(client.read(6)).isEqualTo("\nPONG\n");
  }

  @Test
  void shouldAskAtTheIntervalThatItTells() throws Exception {
    sink.phaseMillis = 0;
    Client client = client();
    client.send("HEARTBEAT 200ms/lazy interval=10m can=ping,interval\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("INTERVAL 200ms");
    for (int i = 0; i < 3; i++) {
      assertThat(client.line()).isEqualTo("PING");
    }
  }

  @Test
  void shouldSendAStrayToItsOwnerAndTakeItsEndForTheMove() throws Exception {
    Client client = client();
    client.send("HEARTBEAT stray can=moved\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("MOVED 10.0.0.7:7070");
    client.send("HEARTBEAT\n");
    assertThat(client.line()).isEqualTo("ACK");
    client.close();
    Await.until(() -> sink.calls, List.of("connect stray", "redirected stray"));
  }

  @Test
  void shouldSendAwayThoseWhoUnderstandItWhenTheNodeLeaves() throws Exception {
    Client able = client();
    able.send("HEARTBEAT able can=moved\n");
    assertThat(able.line()).isEqualTo("ACK");
    Client plain = client();
    plain.send("HEARTBEAT stray\n");
    assertThat(plain.line()).isEqualTo("ACK");
    ingress.drain(new AlternativeEndpoints(List.of("10.0.0.2:1"), List.of()));
    assertThat(able.line()).isEqualTo("MOVED 10.0.0.2:1");
    plain.send("PING\n");
    assertThat(plain.line()).isEqualTo("PONG");
    plain.close();
    Await.until(() -> sink.calls.get(sink.calls.size() - 1), "lost stray");
    able.close();
    Await.until(() -> sink.calls.get(sink.calls.size() - 1), "released able");
  }

  @Test
  void shouldReplaceTheAnonymousIdentity() throws Exception {
    Client client = client();
    client.send("HEARTBEAT");
    client.read(3);
    client.send("HEARTBEAT worker\n");
    client.read(4);
    client.send("HEARTBEAT other\n");
    assertThat(client.line()).isEqualTo("ERR this connection belongs to worker");
    client.close();
    Await.until(
        () -> sink.calls,
        List.of("connect anonymous", "released anonymous", "connect worker", "lost worker"));
  }

  @Test
  void shouldCountNonsenseAndCloseInTheEnd() throws Exception {
    Client client = client();
    for (int i = 0; i < 8; i++) {
      client.send("GET / HTTP/1.1\r\n");
      assertThat(client.line()).startsWith("ERR expected HEARTBEAT");
    }
    assertThat(client.atEnd()).isTrue();
    assertThat(count("malformed")).isEqualTo(8);
    assertThat(count("connections_expelled")).isEqualTo(1);
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldCountOversizedLines() throws Exception {
    Client client = client();
    client.send("x".repeat(1_100));
    assertThat(client.line()).isEqualTo("ERR a line must be at most 1024 bytes");
    client.send("\nHEARTBEAT\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(count("oversized")).isEqualTo(1);
  }

  @Test
  void shouldSurviveRandomBytes() throws Exception {
    SplittableRandom random = new SplittableRandom(53);
    for (int i = 0; i < 40; i++) {
      Client noisy = client();
      byte[] noise = new byte[2_000];
      random.nextBytes(noise);
      try {
        noisy.socket.getOutputStream().write(noise);
        noisy.socket.getOutputStream().write('\n');
      } catch (IOException e) {
        // The ingress may have closed it already.
        assertThat(e).hasMessageMatching(".*(reset|pipe|abort).*");
      }
      noisy.close();
    }
    Await.until(() -> count("connections_closed"), 40.0);
    assertThat(sink.calls).isEmpty();
    assertThat(count("errors")).isZero();
    Client client = client();
    client.send("HEARTBEAT");
    assertThat(client.read(3)).isEqualTo("ACK");
  }

  @Test
  void shouldPassABurstOnAsOneBeat() throws Exception {
    Client client = client();
    client.send("HEARTBEAT a\n" + "HEARTBEAT\n".repeat(50));
    client.read(4 * 51);
    assertThat(count("beats")).isEqualTo(51);
    assertThat(sink.beats.get()).isLessThan(51);
  }

  @Test
  void shouldTellRefusals() throws Exception {
    sink.full = true;
    Client client = client();
    client.send("HEARTBEAT a\n");
    assertThat(client.line()).isEqualTo("ACK");
    assertThat(client.line()).isEqualTo("ERR no room, retry after 1500 ms");
    assertThat(client.atEnd()).isTrue();
    assertThat(sink.calls).containsExactly("connect a");
    assertThat(count("refused")).isEqualTo(1);
  }

  @Test
  void shouldCatchWhatTheSinkThrows() throws Exception {
    sink.failing = true;
    Client client = client();
    client.send("HEARTBEAT a\n");
    assertThat(client.atEnd()).isTrue();
    assertThat(count("errors")).isEqualTo(1);
    sink.failing = false;
    Client other = client();
    other.send("HEARTBEAT");
    assertThat(other.read(3)).isEqualTo("ACK");
  }

  @Test
  void shouldBoundConnections() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 2, 60_000, 60_000, 8, 0, true));
    Client first = client();
    first.send("HEARTBEAT");
    first.read(3);
    Client second = client();
    second.send("HEARTBEAT");
    second.read(3);
    Client third = client();
    assertThat(third.line()).isEqualTo("ERR too many connections");
    assertThat(third.atEnd()).isTrue();
    assertThat(count("connections_refused")).isEqualTo(1);
    first.close();
    Await.until(() -> count("connections_closed"), 1.0);
    Client fourth = client();
    fourth.send("HEARTBEAT");
    assertThat(fourth.read(3)).isEqualTo("ACK");
  }

  @Test
  void shouldCloseStrangersThatSayNothing() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 100, 8, 0, true));
    Client known = acknowledgedClient();
    Client stranger = client();
    assertThat(stranger.atEnd()).isTrue();
    assertThat(count("connections_expelled")).isEqualTo(clients.size() - 1);
    known.send("HEARTBEAT");
    assertThat(known.read(3)).isEqualTo("ACK");
  }

  @Test
  void shouldCloseAndCountWhoIsSilentForTooLong() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 100, 60_000, 8, 0, true));
    Client client = acknowledgedClient();
    assertThat(client.atEnd()).isTrue();
    assertThat(count("connections_expelled")).isEqualTo(clients.size());
  }

  @Test
  void shouldEndAtOnceWithWhoNeverReadsItsAnswers() throws Exception {
    Client client = client();
    client.send("HEARTBEAT deaf interval=30s\n");
    client.socket.setSendBufferSize(1 << 16);
    String many = "PING\n".repeat(10_000);
    DeafPeer peer = DeafPeer.asking(() -> client.send(many));
    Await.until(() -> sink.calls, List.of("connect deaf", "lost deaf"));
    assertThat(count("connections_expelled")).isEqualTo(1);
    peer.awaitEnd();
    Await.until(() -> count("connections_closed"), 1.0);
  }

  @Test
  void shouldDropItsClientsWithoutAVerdictWhenItStops() throws Exception {
    Client client = client();
    client.send("HEARTBEAT a\n");
    client.read(4);
    Await.completed(ingress.stop());
    assertThat(client.atEnd()).isTrue();
    assertThat(sink.calls).containsExactly("connect a", "released a");
  }

  @ParameterizedTest
  @CsvSource({"a, HEARTBEAT quiet=1m, ACK", "a, BYE, OK", "a, GONE oom, OK"})
  void shouldAcknowledgeADurableReportOnlyOnceItIsConfirmed(
      String declared, String durableReport, String ack) throws Exception {
    for (Reply reply : List.of(Reply.APPLIED, RecordingSink.NO_ROOM)) {
      sink.withholding = false;
      Client client = client();
      client.send("HEARTBEAT " + declared + "\n");
      assertThat(client.line()).isEqualTo("ACK");
      sink.withholding = true;
      client.send("PING\n" + durableReport + "\n");
      assertThat(client.line()).isEqualTo("PONG");
      sink.reply(reply);
      if (reply instanceof Reply.Applied) {
        assertThat(client.read(ack.length())).isEqualTo(ack);
      } else {
        assertThat(client.line()).isEqualTo("ERR no room, retry after 1500 ms");
        assertThat(client.atEnd()).isTrue();
      }
    }
  }

  @Test
  void shouldKeepRepliesInOrderBehindDurableReports() throws Exception {
    sink.withholding = true;
    Client client = client();
    client.send("HEARTBEAT a quiet=1m\nPING\nHEARTBEAT quiet=2m\nPING\n");
    sink.awaitWithheld(2);
    sink.reply(Reply.APPLIED);
    assertThat(client.read(9)).isEqualTo("ACK\nPONG\n");
    sink.reply(Reply.Status.REPLACED);
    assertThat(client.line()).isEqualTo("ERR id in use elsewhere, retry after 500 ms");
    assertThat(client.atEnd()).isTrue();
    assertThat(sink.calls)
        .containsExactly("connect a", "quiet a 60000", "quiet a 120000", "lost a");
  }

  @ParameterizedTest
  @EnumSource(names = {"REPLACED", "UNKNOWN"})
  void shouldAcknowledgeAGoodbyeThatLeavesNothingToConfirm(Reply.Status reply) throws Exception {
    sink.withholding = true;
    Client client = client();
    client.send("HEARTBEAT a\nBYE\n");
    sink.reply(reply);
    assertThat(client.read(8)).isEqualTo("ACK\nOK\n");
  }

  @Test
  void shouldAcknowledgeADurableReportAfterTheClientHasEndedItsInput() throws Exception {
    sink.withholding = true;
    Client sleeper = client();
    sleeper.send("HEARTBEAT a quiet=1m\n");
    sleeper.socket.shutdownOutput();
    sink.awaitWithheld(1);
    // Another client's round trip lets the node see the end of the input first.
    Client other = client();
    other.send("PING\n");
    assertThat(other.line()).isEqualTo("PONG");
    sink.reply(Reply.APPLIED);
    assertThat(sleeper.read(5)).isEqualTo("ACK\n");
    Await.until(() -> sink.calls, List.of("connect a", "quiet a 60000", "lost a"));
  }

  @Test
  void shouldBoundWhatWaitsBehindADurableReport() throws Exception {
    sink.withholding = true;
    Client client = client();
    client.send("HEARTBEAT a quiet=1m\n".repeat(200));
    Await.isTrue(() -> sink.calls.contains("lost a"));
    assertThat(count("refused")).isEqualTo(1);
  }

  @Test
  void shouldNotAcknowledgeWhatTheProfileForbids() throws Exception {
    Client client = client();
    client.send("HEARTBEAT strict/a quiet=11m\nHEARTBEAT interval=7d\n");
    assertThat(client.line()).isEqualTo("ERR quiet is above profiles.strict.silence-max of 10m");
    assertThat(client.line()).startsWith("ERR twice the interval is above profiles.strict.");
    assertThat(client.atEnd()).isTrue();
    assertThat(sink.calls).containsExactly("connect strict/a", "lost strict/a");
  }

  private double count(String name) {
    return meters.counter("phial_ingress_" + name, "transport", "tcp").count();
  }

  private Client client() throws IOException {
    Client client = new Client(ingress.port());
    clients.add(client);
    return client;
  }

  /** Connects again if a short time limit of the ingress expires before the first beat. */
  private Client acknowledgedClient() throws IOException {
    while (true) {
      Client client = client();
      try {
        client.send("HEARTBEAT");
        if (client.read(3).equals("ACK")) {
          return client;
        }
      } catch (java.net.SocketException e) {
        // A reset also counts as closed.
      }
    }
  }

  /** A plain socket program. */
  private static final class Client {
    final Socket socket;

    Client(int port) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(20_000);
    }

    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    String read(int bytes) throws IOException {
      return new String(socket.getInputStream().readNBytes(bytes), StandardCharsets.US_ASCII);
    }

    String line() throws IOException {
      StringBuilder line = new StringBuilder();
      for (int b = socket.getInputStream().read(); b >= 0 && b != '\n'; ) {
        line.append((char) b);
        b = socket.getInputStream().read();
      }
      return line.toString();
    }

    boolean atEnd() throws IOException {
      try {
        return socket.getInputStream().read() < 0;
      } catch (java.net.SocketException e) {
        return true; // a reset also counts as closed
      }
    }

    void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void shouldReadAGoodbyeThatPrecedesAReset() throws Exception {
    start(new TcpIngressOptions("127.0.0.1", 0, 10, 60_000, 60_000, 8, 0, true));
    Client client = client();
    client.send("HEARTBEAT hasty\n");
    client.read(4);
    sink.resetBeforeReply(
        client.socket,
        "HEARTBEAT\n".getBytes(StandardCharsets.US_ASCII),
        "BYE\n".getBytes(StandardCharsets.US_ASCII));
    Await.until(() -> sink.calls, List.of("connect hasty", "goodbye hasty"));
  }
}
