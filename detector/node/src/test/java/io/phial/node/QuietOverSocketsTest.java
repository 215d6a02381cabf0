package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.connect;
import static io.phial.node.NodeFixture.events;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.VerdictEvent;
import io.phial.protocol.ProtocolTimes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests quiet periods on each protocol. A client gets no verdict during the period and becomes DEAD
 * if it does not return afterwards.
 */
@Timeout(120)
class QuietOverSocketsTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration SILENCE = Duration.ofSeconds(4);
  private static final NodeConfig CONFIG =
      config(
          "n1",
          Map.of(
              "mqtt.port",
              "0",
              "websocket.port",
              "0",
              "profiles.custom",
              "strict",
              "profiles.strict.ids",
              "strict/",
              "profiles.strict.silence-max",
              "10m"));
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new PhialNode(CONFIG, "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  /** Asserts that the client is not suspected before the deadline and is DEAD after it. */
  private static void deadAfterwards(String id, Instant until) throws Exception {
    untilLast(node, id, "DEAD");
    assertThat(told(node, id)).containsExactly("UNKNOWN ALIVE", "ALIVE SUSPECT", "SUSPECT DEAD");
    long doubted =
        events(node)
            .filter(event -> event.id().equals(id) && event.to().equals("SUSPECT"))
            .mapToLong(VerdictEvent::atEpochMillis)
            .findFirst()
            .orElseThrow();
    assertThat(Instant.ofEpochMilli(doubted)).isAfter(until);
  }

  private static void untilQuiet(String id) throws Exception {
    until(
        id + " to be expected later",
        () -> json(node, "/v1/clients/" + id).path("reason").asText().contains("planned pause"));
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldExcuseAProgramThatEndsAfterItsAnnouncement(Transport transport) throws Exception {
    String id = "deployed-" + transport;
    Instant until;
    try (Phial phial = connect(id, transport, INTERVAL, node)) {
      untilLast(node, id, "ALIVE");
      until = Instant.now().plus(SILENCE);
      assertThat(phial.quietUntil(until)).isTrue();
      untilQuiet(id);
    }
    deadAfterwards(id, until);
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldBeatAgainWhenTheTimeHasCome(Transport transport) throws Exception {
    String id = "asleep-" + transport;
    try (Phial phial = connect(id, transport, INTERVAL, node)) {
      untilLast(node, id, "ALIVE");
      assertThat(phial.quietUntil(Instant.now().plus(SILENCE))).isTrue();
      untilQuiet(id);
      long before = phial.status().acknowledged();
      until("beats again", () -> phial.status().acknowledged() >= before + 10);
      assertThat(told(node, id)).containsExactly("UNKNOWN ALIVE");

      assertThat(phial.quietUntil(Instant.now().plusSeconds(3_600))).isTrue();
      untilQuiet(id);
      assertThat(phial.quietUntil(Instant.now())).isTrue();
      long asleep = phial.status().acknowledged();
      until("beats before its time", () -> phial.status().acknowledged() >= asleep + 3);
    }
    untilLast(node, id, "LEFT");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldKeepBeatingWhenTheSilenceIsAboveTheCeiling(Transport transport) throws Exception {
    String id = "strict/" + transport;
    try (Phial phial = connect(id, transport, INTERVAL, node)) {
      untilLast(node, id, "ALIVE");
      assertThat(phial.quietUntil(Instant.now().plusSeconds(3_600))).isFalse();
      long before = phial.status().acknowledged();
      until("beats go on", () -> phial.status().acknowledged() >= before + 5);

      phial.quietUntil(Instant.now().plusSeconds(600));
      untilQuiet(id);
    }
  }

  private static Phial watcher() {
    return Phial.builder()
        .id("watched")
        .nodes(List.of(node.info().tcp()))
        .transport(Transport.TCP)
        .manual()
        .connect();
  }

  @Test
  void shouldWaitForTheNextWhoBeatsForAProgram() throws Exception {
    Phial first = watcher();
    first.beat();
    untilLast(node, "watched", "ALIVE");
    first.handOver(Duration.ofSeconds(60));
    untilQuiet("watched");
    try (Phial next = watcher()) {
      next.beat();
      until("the next one is heard", () -> next.status().acknowledged() > 0);
      assertThat(told(node, "watched")).containsExactly("UNKNOWN ALIVE");
    }
    untilLast(node, "watched", "LEFT");
  }

  @Test
  void shouldTakeItFromALineOfText() throws Exception {
    Endpoint tcp = node.info().tcp();
    Instant until;
    try (Socket socket = new Socket(tcp.host(), tcp.port())) {
      String lines = "HEARTBEAT line interval=200ms\nHEARTBEAT quiet=4s\n";
      until = Instant.now().plus(SILENCE);
      socket.getOutputStream().write(lines.getBytes(US_ASCII));
      assertThat(socket.getInputStream().readNBytes(8)).asString().isEqualTo("ACK\nACK\n");
    }
    deadAfterwards("line", until);
  }

  @Test
  void shouldTakeItFromARequest() throws Exception {
    String beat = "http://" + node.info().http() + "/v1/clients/cron/beat?interval=200ms&quiet=";
    Instant until = Instant.now().plus(SILENCE);
    assertThat(put(beat + "4s").statusCode()).isEqualTo(200);
    HttpResponse<String> refused = put(beat + "25h");
    assertThat(refused.statusCode()).isEqualTo(400);
    assertThat(refused.body()).contains("quiet must be 10ms to 24h");
    deadAfterwards("cron", until);
  }

  @Test
  void shouldNotEndItByAnEarlierBeatThatWaitedToBeAccepted() throws Exception {
    Endpoint http = node.info().http();
    String beat = "/v1/clients/overtaken/beat?interval=30s";
    assertThat(put("http://" + http + beat).statusCode()).isEqualTo(200);
    var hasStalled = new CountDownLatch(1);
    var mayAccept = new CountDownLatch(1);
    try (Socket open = new Socket(http.host(), http.port())) {
      var answers = new BufferedReader(new InputStreamReader(open.getInputStream(), US_ASCII));
      write(open, "HEAD /livez");
      while (!answers.readLine().isEmpty()) {
        // The answer shows that this connection has been accepted.
      }
      var _ =
          NodeVertx.acceptor(node.vertx())
              .submit(() -> {
                hasStalled.countDown();
                return mayAccept.await(1, TimeUnit.MINUTES);
              });
      hasStalled.await();
      try (Socket waiting = new Socket(http.host(), http.port())) {
        write(waiting, "PUT " + beat);
        // This is the length of the injected stall. A slow machine only makes it longer.
        Thread.sleep(Duration.ofNanos(ProtocolTimes.FAILOVER_NANOS_MIN));
        write(open, "PUT " + beat + "&quiet=1h");
        assertThat(answers.readLine()).startsWith("HTTP/1.1 200");

        mayAccept.countDown();

        assertThat(waiting.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 503");
      }
    } finally {
      mayAccept.countDown();
    }
    untilQuiet("overtaken");
  }

  private static void write(Socket socket, String methodAndPath) throws IOException {
    String head = " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
    socket.getOutputStream().write((methodAndPath + head).getBytes(US_ASCII));
  }

  private static HttpResponse<String> put(String uri) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(uri)).PUT(HttpRequest.BodyPublishers.noBody()).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void shouldTakeItFromAWebSocketThatIsClosedThen() throws Exception {
    String address =
        "ws://127.0.0.1:" + node.ports().webSocket() + "/v1/beat?id=tab&interval=200ms";
    WebSocket socket =
        HTTP.newWebSocketBuilder()
            .buildAsync(URI.create(address), new WebSocket.Listener() {})
            .get(20, TimeUnit.SECONDS);
    untilLast(node, "tab", "ALIVE");
    Instant until = Instant.now().plus(SILENCE);
    socket.sendText("QUIET 4s", true).get(20, TimeUnit.SECONDS);
    untilQuiet("tab");
    socket.sendClose(1000, "").get(20, TimeUnit.SECONDS);
    deadAfterwards("tab", until);
  }

  @Test
  void shouldTakeItFromPahoThatDisconnectsThen() throws Exception {
    Program.needModule("paho.mqtt", "python3-paho-mqtt");
    String body =
        String.format(
            Locale.ROOT,
            """
            import paho.mqtt.client as m
            c = m.Client("sleeper", protocol=m.MQTTv311)
            c.connect("127.0.0.1", %d, keepalive=1); c.loop_start()
            c.publish("phial/quiet/sleeper", "4s", qos=2).wait_for_publish(); c.disconnect()
            """,
            node.ports().mqtt());
    Instant until = Instant.now().plus(SILENCE);
    List<String> python = List.of(Program.PYTHON, "-u", "-c", body);
    try (Program client = Program.start(python)) {
      assertThat(client.exit()).as(client.output()).isZero();
    }
    deadAfterwards("sleeper", until);
  }

  @Test
  void shouldShowTheReasonOfAGoodbye() throws Exception {
    try (Phial phial =
        Phial.builder()
            .id("job")
            .nodes(List.of(node.info().tcp()))
            .transport(Transport.TCP)
            .interval(Duration.ofMinutes(1))
            .manual()
            .connect()) {
      phial.beat();
      assertThat(phial.awaitRegistered(Duration.ofMinutes(1))).isTrue();
      phial.left("ended with its pod");
    }
    untilLast(node, "job", "LEFT");
    assertThat(events(node).map(VerdictEvent::reason)).contains("ended with its pod");
  }

  @Test
  void shouldAcceptASilenceOfAFullDay() throws Exception {
    try (Phial phial = connect("a-day", Transport.TCP, INTERVAL, node)) {
      untilLast(node, "a-day", "ALIVE");
      phial.quietUntil(Instant.now().plus(Duration.ofHours(24)));
      untilQuiet("a-day");
    }
  }
}
