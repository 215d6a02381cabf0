package io.phial.node.ingress.websocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.report.Reply;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.DeafPeer;
import io.phial.node.ingress.OpenIngress;
import io.phial.node.ingress.RecordingSink;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class WebSocketIngressTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private WebSocketIngress ingress;

  @BeforeEach
  void start() throws Exception {
    start(2);
  }

  private void start(int connectionsMax) throws Exception {
    ingress =
        OpenIngress.webSocket(
            vertx,
            new WebSocketIngressOptions("127.0.0.1", 0, connectionsMax, 15_000_000_000L, 16, 0),
            sink,
            meters);
    Await.completed(ingress.start());
  }

  @AfterEach
  void stop() throws Exception {
    Await.completed(ingress.stop(AlternativeEndpoints.NOWHERE));
    Await.completed(vertx.close());
  }

  @Test
  void shouldCountAnswersToItsPings() throws Exception {
    connect("id=page&interval=200ms");
    Await.isTrue(() -> sink.beats.get() >= 3);
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(200_000_000L);
    assertThat(sink.specs.get(0).id()).isEqualTo("page");
  }

  @Test
  void shouldPingACrowdFromThePhasesOnThatTheSinkSpreads() throws Exception {
    sink.phaseMillis = 0;
    connect("id=page&interval=1h");
    Await.until(sink.beats::get, 1);
  }

  @Test
  void shouldPingAtTheIntervalThatItIsTold() throws Exception {
    connect("id=page&interval=100ms");
    Await.isTrue(() -> sink.beats.get() >= 1);
    sink.listeners.get(0).interval(sink.specs.get(0), 3_600_000);
    Await.isTrue(() -> {
      int before = sink.beats.get();
      java.util.concurrent.locks.LockSupport.parkNanos(500_000_000L);
      return sink.beats.get() == before;
    });
  }

  @Test
  void shouldPingAgainWhenASilenceEndsEarly() throws Exception {
    Talk page = connect("id=page&interval=100ms");
    page.socket.sendText("QUIET 30m", true).join();
    Await.until(() -> page.heard, List.of("ACK"));
    // Pings to another page show that the silent one was due meanwhile.
    Talk other = connect("id=other&interval=100ms");
    int before = sink.beats.get();
    Await.isTrue(() -> sink.beats.get() >= before + 4);
    other.socket.abort();
    Await.isTrue(() -> sink.calls.contains("lost other"));
    int alone = sink.beats.get();
    page.socket.sendText("HEARTBEAT", true).join();
    Await.isTrue(() -> sink.beats.get() >= alone + 4);
  }

  @Test
  void shouldCountPingsOfTheClient() throws Exception {
    Talk talk = connect("id=page");
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(15_000_000_000L);
    talk.socket.sendPing(ByteBuffer.wrap(new byte[] {7})).join();
    Await.until(sink.beats::get, 1);
    Await.until(() -> talk.heard, List.of("pong"));
  }

  @ParameterizedTest
  @CsvSource({
    "profile=game, 800",
    "profile=im, 48000",
    "profile=im&interval=30s, 30000",
    "profile=im&count=messages, 15000"
  })
  void shouldLetTheProfileChooseAnUndeclaredPingInterval(String query, long millis)
      throws Exception {
    connect("id=page&" + query);
    assertThat(sink.specs.get(0).intervalNanos()).isEqualTo(millis * 1_000_000);
  }

  @Test
  void shouldCountMessagesAloneWhenAskedTo() throws Exception {
    Talk talk = connect("id=page&interval=100ms&count=messages");
    talk.socket.sendPing(ByteBuffer.wrap(new byte[] {7})).join();
    talk.socket.sendText("HEARTBEAT", true).join();
    Await.until(() -> talk.heard, List.of("pong", "ACK"));
    assertThat(sink.beats.get()).isEqualTo(1);
  }

  @Test
  void shouldKeepPayloadsWithinTheirBound() throws Exception {
    Talk talk = connect("id=page");
    talk.socket.sendText("{\"x\":1}", true).join();
    talk.socket.sendText("a".repeat(5000) + "x".repeat(16), true).join();
    talk.socket.sendBinary(ByteBuffer.wrap("bin".getBytes(StandardCharsets.US_ASCII)), true).join();
    Await.until(() -> talk.heard, List.of("ACK", "ACK", "ACK"));
    assertThat(sink.payloads).containsExactly("{\"x\":1}", "x".repeat(16), "bin");
    assertThat(sink.beats.get()).isEqualTo(3);
  }

  @Test
  void shouldCloseAfterTooLongAMessage() throws Exception {
    Talk talk = connect("id=page");
    talk.socket.sendText("x".repeat(65_536), true).join();
    Await.until(() -> talk.heard, List.of("ACK"));
    var _ = talk.socket.sendText("x".repeat(65_537), true);
    Await.isTrue(() -> sink.calls.contains("lost page"));
  }

  @Test
  void shouldTakeAnOrderlyCloseForAGoodbye() throws Exception {
    connect("id=a").socket.sendClose(WebSocket.NORMAL_CLOSURE, "").join();
    Await.until(() -> sink.calls, List.of("connect a", "goodbye a"));
    connect("id=b").socket.abort();
    Await.until(() -> sink.calls, List.of("connect a", "goodbye a", "connect b", "lost b"));
  }

  @Test
  void shouldSayWhyItCloses() throws Exception {
    Talk over = connect("id=a");
    sink.listeners.get(0).replaced();
    Await.until(() -> over.heard, List.of("4001 another connection has the id a"));
    Talk full = connect("id=b");
    sink.listeners.get(1).refused(RecordingSink.NO_ROOM);
    Await.until(() -> full.heard, List.of("1013 no room, retry after 1500 ms"));
    Await.until(() -> sink.calls, List.of("connect a", "redirected a", "connect b", "lost b"));
  }

  @Test
  void shouldSendClientsElsewhereOnLeaving() throws Exception {
    Talk talk = connect("id=a");
    Await.completed(
        ingress.stop(
            new AlternativeEndpoints(List.of("10.0.0.2:7071", "10.0.0.3:7071"), List.of())));
    Await.until(() -> talk.heard, List.of("1001 use 10.0.0.2:7071 10.0.0.3:7071"));
    assertThat(sink.calls).containsExactly("connect a", "released a");
  }

  @Test
  void shouldNameWholeAddressesOnly() throws Exception {
    Talk talk = connect("id=a");
    List<String> others = IntStream.range(10, 18).mapToObj(n -> "10.244.3." + n + ":7071").toList();
    Await.completed(ingress.stop(new AlternativeEndpoints(others, List.of())));
    Await.until(() -> talk.heard, List.of("1001 use " + String.join(" ", others.subList(0, 7))));
  }

  @Test
  void shouldSendClientsToAllOtherNodesInTurn() throws Exception {
    Await.completed(ingress.stop(AlternativeEndpoints.NOWHERE));
    start(10);
    List<Talk> talks = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      talks.add(connect("id=page-" + i));
    }
    Await.completed(
        ingress.stop(new AlternativeEndpoints(List.of("10.0.0.2:1", "10.0.0.3:1"), List.of())));
    for (Talk talk : talks) {
      Await.isTrue(() -> !talk.heard.isEmpty());
    }
    assertThat(talks.stream().map(talk -> talk.heard.get(0)))
        .filteredOn(reason -> reason.startsWith("1001 use 10.0.0.2:1"))
        .hasSize(5);
  }

  @Test
  void shouldRefuseWhatItCannotServe() throws Exception {
    for (String query :
        List.of("id=a%0Ab", "id=tcp:x", "interval=5", "count=no", "x=1", "id=a&id=b")) {
      assertThatThrownBy(() -> connect(query))
          .as(query)
          .hasCauseInstanceOf(WebSocketHandshakeException.class);
    }
    connect("id=a");
    connect("id=b");
    assertThatThrownBy(() -> connect("id=c")).hasCauseInstanceOf(WebSocketHandshakeException.class);
    assertThat(sink.calls).containsExactly("connect a", "connect b");
  }

  @Test
  void shouldKeepItsRoomWhenHandshakesAreBroken() throws Exception {
    for (int i = 0; i < 5; i++) {
      try (Socket broken = new Socket(InetAddress.getLoopbackAddress(), ingress.port())) {
        broken.setSoTimeout(30_000);
        String noKey =
            String.join(
                "\r\n",
                List.of(
                    "GET /v1/beat?id=a HTTP/1.1",
                    "Host: localhost",
                    "Upgrade: websocket",
                    "Sec-WebSocket-Version: 13",
                    "",
                    ""));
        broken.getOutputStream().write(noKey.getBytes(StandardCharsets.US_ASCII));
        assertThat(new String(broken.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
            .startsWith("HTTP/1.1 400");
      }
    }
    connect("id=a");
    assertThat(sink.calls).containsExactly("connect a");
  }

  @Test
  void shouldCloseConnectionsThatNeverBecomeAWebSocket() throws Exception {
    connect("id=page&interval=200ms");
    try (Socket idle = new Socket(InetAddress.getLoopbackAddress(), ingress.port())) {
      idle.setSoTimeout(30_000);
      idle.getOutputStream().write("GET /v1/beat HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(idle.getInputStream().read()).as("its end").isNegative();
    }
    int before = sink.beats.get();
    Await.isTrue(() -> sink.beats.get() > before + 3);
    assertThat(sink.calls).containsExactly("connect page");
  }

  @Test
  void shouldEndAtOnceWithWhoNeverReadsItsPongs() throws Exception {
    Socket deaf = new Socket(InetAddress.getLoopbackAddress(), ingress.port());
    List<String> hello =
        List.of(
            "GET /v1/beat?id=deaf HTTP/1.1",
            "Host: localhost",
            "Connection: Upgrade",
            "Upgrade: websocket",
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
            "",
            "");
    deaf.getOutputStream().write(String.join("\r\n", hello).getBytes(StandardCharsets.US_ASCII));
    Await.until(() -> sink.calls, List.of("connect deaf"));
    byte[] pings = new byte[60_000];
    for (int i = 0; i < pings.length; i += 6) {
      // A ping without payload, masked with zeros.
      pings[i] = (byte) 0x89;
      pings[i + 1] = (byte) 0x80;
    }
    DeafPeer peer = DeafPeer.asking(() -> deaf.getOutputStream().write(pings));
    Await.until(() -> sink.calls, List.of("connect deaf", "lost deaf"));
    peer.awaitEnd();
    deaf.close();
  }

  @Test
  void shouldServeTheExamplePage() throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + ingress.port() + "/");
    String page = HTTP.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
    assertThat(page).contains("new WebSocket(`${scheme}://", "/v1/beat", "\"https:\" ? \"wss\"");
  }

  @ParameterizedTest
  @CsvSource({"id=a, QUIET 1m, ACK", "id=a, BYE, 1000 bye", "id=a, , 1000 done"})
  void shouldAcknowledgeADurableReportOnlyOnceItIsConfirmed(
      String query, String message, String ack) {
    for (Reply reply : List.of(Reply.APPLIED, RecordingSink.NO_ROOM)) {
      sink.withholding = false;
      Talk talk = connect(query);
      talk.socket.sendPing(ByteBuffer.allocate(0)).join();
      Await.until(() -> talk.heard, List.of("pong"));
      sink.withholding = true;
      if (message == null) {
        talk.socket.sendClose(WebSocket.NORMAL_CLOSURE, "done").join();
      } else {
        talk.socket.sendText(message, true).join();
      }
      sink.reply(reply);
      String expected = reply instanceof Reply.Applied ? ack : "1013 no room, retry after 1500 ms";
      Await.until(() -> talk.heard, List.of("pong", expected));
    }
  }

  private Talk connect(String query) {
    Talk talk = new Talk();
    int before = sink.specs.size();
    URI uri = URI.create("ws://127.0.0.1:" + ingress.port() + "/v1/beat?" + query);
    talk.socket =
        HTTP.newWebSocketBuilder().buildAsync(uri, talk).orTimeout(20, TimeUnit.SECONDS).join();
    Await.isTrue(() -> sink.specs.size() > before);
    return talk;
  }

  private static final class Talk implements WebSocket.Listener {
    final List<String> heard = new CopyOnWriteArrayList<>();
    WebSocket socket;

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
      heard.add(data.toString());
      from.request(1);
      return null;
    }

    @Override
    public CompletionStage<?> onPong(WebSocket from, ByteBuffer message) {
      heard.add("pong");
      from.request(1);
      return null;
    }

    @Override
    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
      heard.add(code + " " + reason);
      return null;
    }
  }

  @Test
  void shouldReadAGoodbyeThatPrecedesAReset() throws Exception {
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), ingress.port())) {
      String upgrade =
          """
          GET /v1/beat?id=hasty HTTP/1.1\r
          host: localhost\r
          upgrade: websocket\r
          connection: upgrade\r
          sec-websocket-version: 13\r
          sec-websocket-key: a\r
          \r
          """;
      client.getOutputStream().write(upgrade.getBytes(StandardCharsets.US_ASCII));
      Await.until(() -> sink.calls, List.of("connect hasty"));
      byte[] ping = HexFormat.of().parseHex("898000000000");
      byte[] close = HexFormat.of().parseHex("888000000000");
      sink.resetBeforeReply(client, ping, close);
      Await.until(() -> sink.calls, List.of("connect hasty", "goodbye hasty"));
    }
  }

  @Test
  void shouldSayThatTheIdIsAJob() {
    Talk talk = connect("id=a");
    Await.isTrue(() -> !sink.listeners.isEmpty());
    sink.listeners.get(0).refused(Reply.Refused.IS_JOB);
    Await.until(
        () -> talk.heard,
        List.of("4003 this id is a job, which takes only runs, retry after 60000 ms"));
  }
}
