package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.events;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import io.phial.client.FailedChecks;
import io.phial.client.Phial;
import io.phial.client.access.Credentials;
import io.phial.node.cli.Main;
import io.phial.protocol.FailedCheck;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a failure reaches a real node with its reason, from the SDK and on each protocol. */
@Timeout(120)
class ReportedFailuresTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final String FOUR_CHECKS = "failed its last 4 checks: ";
  private static PhialNode node;

  /** A program in the form that the README shows, with a shutdown hook. */
  static final class Worker {
    private Worker() {}

    public static void main(String[] args) throws Exception {
      ExecutorService pool = Executors.newSingleThreadExecutor();
      Phial.Builder builder = Phial.builder().id(args[0]).nodes(args[1]);
      if (args[0].equals("blocked")) {
        builder.healthyWhen(() -> pool.submit(() -> true).get());
      }
      Phial phial = builder.connect();
      Runtime.getRuntime().addShutdownHook(new Thread(phial::close));
      phial.run(() -> {
        if (args[0].equals("throws")) {
          throw new IllegalStateException("cannot start", new IOException("port is taken"));
        }
        phial.awaitRegistered(Duration.ofMinutes(1));
        pool.submit(() -> new CompletableFuture<>().get()).get();
      });
    }
  }

  @BeforeAll
  static void start() throws Exception {
    // Silence must not decide before the report does, however slow the machine is.
    Map<String, String> settings =
        Map.of("mqtt.port", "0", "websocket.port", "0", "clients.grace-min", "25s");
    node = new PhialNode(config("n1", settings), "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    await(node.stop());
  }

  private static Phial.Builder client(String id, Transport transport) {
    return Phial.builder()
        .id(id)
        .nodes(List.of(transport == Transport.TCP ? node.info().tcp() : node.info().udp()))
        .transport(transport)
        .interval(INTERVAL);
  }

  private static void untilDead(String id, String reason) throws Exception {
    until(
        id + " to be DEAD: " + reason,
        () ->
            events(node)
                .filter(event -> event.id().equals(id))
                .reduce((before, after) -> after)
                .filter(last -> last.to().equals("DEAD"))
                .filter(last -> last.reason().replace("reported a failure: ", "").equals(reason))
                .isPresent());
  }

  private static Program java(Class<?> main, String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(
            List.of(java, "-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(List.of(arguments));
    return Program.start(command);
  }

  @Test
  void shouldReportAProgramThatThrowsBeforeItIsRegistered() throws Exception {
    try (Program program = java(Worker.class, "throws", node.info().udp().toString())) {
      assertThat(program.exit()).as(program.output()).isEqualTo(1);
    }
    untilDead("throws", "IOException: port is taken");
  }

  @Test
  void shouldOpenOneAlertForReplicasThatFailToStartOneByOne() throws Exception {
    var never = new FailedCheck(FailedCheck.State.FAILED, 0, "never came up: 404");
    FailedChecks.report(
        client("shop/cart/a", Transport.TCP).machine("m1").zone("z1").manual().connect(), never);
    until("an alert", () -> json(node, "/v1/alerts").toString().contains("never came up: 404"));
    Phial brief = client("shop/cart/b", Transport.TCP).machine("m2").connect();
    untilLast(node, "shop/cart/b", "ALIVE");
    brief.gone("exited");
    until("the second pod", () -> json(node, "/v1/alerts").toString().contains("shop/cart/b"));

    assertThat(json(node, "/v1/alerts").findValuesAsText("subject"))
        .filteredOn(subject -> subject.startsWith("shop/"))
        .containsExactly("shop/cart/");
    assertThat(json(node, "/v1/clients/shop/cart/a").path("zone").asText()).isEqualTo("z1");
  }

  @Test
  void shouldReportAProgramWhoseThreadsAreBlocked() throws Exception {
    try (Program program = java(Worker.class, "blocked", node.info().udp().toString())) {
      untilDead("blocked", FOUR_CHECKS + "health check did not return within 1s");
      until("the log line", () -> program.output().contains("blocked reports a failure: failed"));
    }
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldReportAnExceptionOfInterruptedWork(Transport transport) throws Exception {
    String id = "interrupted-" + transport;
    Phial phial = client(id, transport).connect();
    Phial.Work<IOException> work =
        () -> {
          Thread.currentThread().interrupt();
          throw new IOException("disk\nfüll" + "!".repeat(200));
        };

    assertThatThrownBy(() -> phial.run(work)).isInstanceOf(IOException.class);

    assertThat(Thread.interrupted()).isTrue();
    // A datagram holds 100 bytes, and a line 100 characters.
    untilDead(id, "IOException: disk füll" + "!".repeat(transport == Transport.UDP ? 77 : 78));
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldLeaveWhenTheWorkReturns(Transport transport) throws Exception {
    String id = "done-" + transport;
    client(id, transport).connect().run(() -> untilLast(node, id, "ALIVE"));
    untilLast(node, id, "LEFT");

    client("timed-" + id, transport)
        .grace(Duration.ofHours(1))
        .connect()
        .run(() -> untilLast(node, "timed-" + id, "ALIVE"));
    untilLast(node, "timed-" + id, "LEFT");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldReportWorkThatEndsWithoutHavingPassedItsCheck(Transport transport) throws Exception {
    String id = "sick-work-" + transport;
    AtomicInteger checks = new AtomicInteger();
    client(id, transport)
        .grace(Duration.ofHours(1))
        .healthyWhen(() -> checks.incrementAndGet() < 0)
        .connect()
        .run(() -> until("two checks", () -> checks.get() >= 2));

    assertThat(json(node, "/v1/clients/" + id).path("reason").asText()).contains("never came up");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldFollowTheHealthCheck(Transport transport) throws Exception {
    String id = "checked-" + transport;
    AtomicBoolean healthy = new AtomicBoolean();
    AtomicInteger checks = new AtomicInteger();
    List<String> log = new CopyOnWriteArrayList<>();
    Phial phial =
        Credentials.warningTo(log::add)
            .applyTo(client(id, transport))
            .healthyWhen(() -> checks.incrementAndGet() > 0 && healthy.get(), Duration.ofSeconds(1))
            .connect();
    until("two checks", () -> checks.get() >= 2);
    assertThat(told(node, id)).isEmpty();

    for (int round = 0; round < 2; round++) {
      healthy.set(true);
      untilLast(node, id, "ALIVE");
      healthy.set(false);
      untilDead(id, FOUR_CHECKS + "health check returned false");
    }
    int verdicts = told(node, id).size();
    long beats = phial.status().beats();
    int before = checks.get();
    until("more checks", () -> checks.get() >= before + 2);
    assertThat(phial.quietUntil(Instant.now().plusSeconds(60))).isFalse();
    assertThat(phial.left("")).isTrue();

    assertThat(phial.status().beats()).isEqualTo(beats);
    assertThat(told(node, id)).hasSize(verdicts);
    assertThat(log)
        .containsSubsequence(
            id + " failed its last check: health check returned false",
            id + " reports a failure: " + FOUR_CHECKS + "health check returned false",
            id + " sends heartbeats again: health check passed");
  }

  private static Phial.Builder quietClient(String id, String protocol) {
    Phial.Builder builder =
        protocol.equals("HTTP")
            ? Phial.builder().id(id).nodes(node.info().url()).interval(INTERVAL)
            : client(id, Transport.valueOf(protocol));
    return Credentials.warningTo(ignored -> {}).applyTo(builder);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UDP", "TCP", "HTTP"})
  void shouldShowAProgramThatFailsEverySecondCheck(String protocol) throws Exception {
    String id = "half-" + protocol;
    AtomicInteger checks = new AtomicInteger();
    try (Phial phial =
        quietClient(id, protocol)
            .healthyWhen(() -> checks.getAndIncrement() % 2 == 0, INTERVAL)
            .failures(60)
            .connect()) {
      until(
          "its health",
          () -> json(node, "/v1/clients/" + id).path("health").asText().equals("KEEPS_FAILING"));
      assertThat(json(node, "/v1/clients/" + id).toString()).contains("health check");
      assertThat(phial.status().problem()).doesNotContain("refused");
    }
  }

  /** Plays an agent, which reports the results itself. */
  @ParameterizedTest
  @ValueSource(strings = {"TCP", "HTTP"})
  void shouldBeDeadOnlyAtTheLastAllowedFailureAndThenRecover(String protocol) throws Exception {
    String id = "watched-" + protocol;
    Duration interval = Duration.ofMinutes(1);
    Phial agent = quietClient(id, protocol).interval(interval).manual().connect();
    Consumer<String> results = FailedChecks.resultsOf(agent, interval, 3);
    agent.beat();
    results.accept("");
    untilLast(node, id, "ALIVE");

    List.of("503", "503").forEach(results);
    until(
        "its health",
        () -> json(node, "/v1/clients/" + id).path("health").asText().equals("UNSTEADY"));
    assertThat(told(node, id)).hasSize(1);

    agent.beat();
    List.of("", "503", "503", "503", "").forEach(results);
    until("DEAD and ALIVE", () -> told(node, id).size() == 3);
    untilLast(node, id, "ALIVE");
    assertThat(events(node).filter(event -> event.id().equals(id)).map(event -> event.reason()))
        .anyMatch(reason -> reason.endsWith("failed its last 3 checks: 503"));
    agent.close();
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldReportAProgramThatNeverComesUp(Transport transport) throws Exception {
    String id = "stuck-" + transport;
    CountDownLatch never = new CountDownLatch(1);
    Phial phial =
        client(id, transport)
            .healthyWhen(() -> never.await(1, TimeUnit.HOURS), Duration.ofMillis(10))
            .connect();
    untilDead(id, "never came up: health check did not return within 10ms");
    phial.abandon();
    never.countDown();
  }

  @Test
  void shouldRepeatAFailureToANodeThatHasForgottenIt() throws Exception {
    String port = Integer.toString(NodeFixture.freePort());
    Map<String, String> settings = Map.of("tcp.port", port, "udp.port", port);
    List<Phial> clients = new ArrayList<>();
    for (String id : List.of("UDP", "TCP", "TCP-profile")) {
      Phial.Builder builder = Phial.builder().id(id).nodes("127.0.0.1:" + port);
      builder = id.endsWith("profile") ? builder.profile("service") : builder;
      builder.transport(Transport.valueOf(id.substring(0, 3)));
      Credentials.warningTo(ignored -> {}).applyTo(builder);
      clients.add(builder.healthyWhen(() -> false, Duration.ofMillis(10)).connect());
    }
    for (int run = 0; run < 2; run++) {
      PhialNode restarted = new PhialNode(config("n1", settings), "test");
      await(restarted.start());
      try {
        for (Phial client : clients) {
          untilLast(restarted, client.id(), "DEAD");
          assertThat(json(restarted, "/v1/clients/" + client.id()).toString())
              .contains("never came up: health check");
        }
      } finally {
        await(restarted.stop());
      }
    }
    clients.forEach(Phial::abandon);
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldNotSayGoodbyeAfterAFailedStart(Transport transport) throws Exception {
    String id = "failed-start-" + transport;
    Future<Boolean> refused = CompletableFuture.failedFuture(new IOException("refused"));
    AtomicInteger checks = new AtomicInteger();
    Phial phial =
        client(id, transport)
            .healthyWhen(() -> checks.incrementAndGet() > 0 && refused.get())
            .connect();
    until("two checks", () -> checks.get() >= 2);

    phial.close();

    untilDead(id, "never came up: health check threw IOException: refused");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldSendAPayloadWithAutomaticBeats(Transport transport) throws Exception {
    String path = "/v1/clients/payload-" + transport;
    try (Phial phial = client("payload-" + transport, transport).payload("host:1").connect()) {
      until("the payload", () -> json(node, path).toString().contains("host:1"));
      phial.payload("host:2");
      until("the new payload", () -> json(node, path).toString().contains("host:2"));
      phial.payload("x".repeat(10_000) + " is full\n");
      String end = "x".repeat(55) + "_is_full_";
      until("its end", () -> json(node, path).path("payload").asText().equals(end));
    }
  }

  @Test
  void shouldPickTcpWhenAnOptionNeedsIt() throws Exception {
    List<Phial.Builder> builders =
        List.of(
            Phial.builder().manual(),
            Phial.builder().backgroundInterval(Duration.ofMinutes(1)),
            Phial.builder().interval(Duration.ofHours(25)).grace(Duration.ofHours(1)));
    int count = 0;
    for (Phial.Builder builder : builders) {
      String id = "picked-" + count++;
      // In this test, only TCP listens on that port.
      assertThat(builder.id(id).nodes(List.of(node.info().tcp())).connect().gone("x")).isTrue();
      untilDead(id, "x");
    }
  }

  private static int send(String method, String query) throws Exception {
    URI uri = URI.create("http://" + node.info().http() + "/v1/clients/script/beat" + query);
    HttpRequest request =
        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody()).build();
    return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  @Test
  void shouldTakeItFromARequestWhetherTheClientIsUnknownAliveOrLeft() throws Exception {
    assertThat(send("DELETE", "?interval=1h&failure=first+run")).isEqualTo(200);
    untilDead("script", "first run");

    assertThat(send("PUT", "?interval=1h")).isEqualTo(200);
    assertThat(send("DELETE", "?failure=disk%0Afull")).isEqualTo(200);
    untilDead("script", "disk full");

    assertThat(send("DELETE", "")).isEqualTo(200);
    untilLast(node, "script", "LEFT");
    assertThat(send("DELETE", "?failure=next+run")).isEqualTo(200);
    untilDead("script", "next run");

    assertThat(send("PUT", "?failure=x")).isEqualTo(400);
  }

  @Test
  void shouldTakeItFromAWebSocket() throws Exception {
    CompletableFuture<Integer> closed = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
            closed.complete(code);
            return closed;
          }
        };
    URI uri = URI.create("ws://127.0.0.1:" + node.ports().webSocket() + "/v1/beat?id=tab");
    HTTP.newWebSocketBuilder().buildAsync(uri, listener).get().sendText("GONE no GPU", true).get();

    assertThat(closed.get()).isEqualTo(1000);
    untilDead("tab", "no GPU");
  }

  @Test
  void shouldTakeItFromAnMqttClientThatDisconnectsThen() throws Exception {
    String connect = "\020\020\0\4MQTT\4\2\0\074\0\4pump";
    String foreign = "\062\022\0\016phial/gone/tab\0\1";
    String publish = "\062\026\0\017phial/gone/pump\0\2dry";
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.ports().mqtt())) {
      socket.getOutputStream().write(latin1(connect + foreign + publish));
      assertThat(socket.getInputStream().readNBytes(12))
          .isEqualTo(latin1("\040\2\0\0" + "\100\2\0\1" + "\100\2\0\2"));
      socket.getOutputStream().write(latin1("\340\0"));
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
    untilDead("pump", "dry");
  }

  private static byte[] latin1(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  @Test
  void shouldTakeItFromTheCommandLine() throws Exception {
    String nodes = "--nodes=" + node.info().tcp();
    try (Program beat = java(Main.class, "beat", "--id=cli", nodes, "--fail=no disk")) {
      assertThat(beat.exit()).as(beat.output()).isZero();
    }
    untilDead("cli", "no disk");
  }
}
