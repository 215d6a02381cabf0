package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.input.MqttInput;
import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.SeedTalk;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.ClientRow;
import io.phial.demo.DemoClient;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.Link;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills, stops, freezes and closes unmodified third-party clients of three real nodes. */
@ClaimSuite
@Tag("clients")
class RealClientClaims {
  private static final Pattern MQTT_REJECTED =
      Pattern.compile(
          "^phial_ingress_(malformed|oversized|refused|connections_expelled)_total\\{.*\"mqtt\"");
  private static final Pattern ERRORS =
      Pattern.compile("^phial_(ingress_errors_total|http_answers_total\\{.*status=\"500\")");

  private final Stage stage;
  @AutoClose private final DemoCluster cluster;

  RealClientClaims(Claims claims) throws IOException {
    stage = new Stage(claims.seed());
    cluster = stage.cluster;
  }

  @BeforeAll
  void start(Claims claims) throws Exception {
    claims.timeline(cluster::events);
    stage.start();
  }

  @Test
  @Order(1)
  void shouldDetectKilledSocketClient(Claims claims) throws Exception {
    assumeTrue(cluster.usesPython(), "this machine has no python3");
    DemoClient client = cluster.startSeedClient(cluster.nodes().get(0), Duration.ofMillis(500));
    stage.awaitAll(client.id(), "ALIVE", 0);
    // Allow a few more beats. The client exits if a reply is not exactly ACK.
    assertFalse(client.process().awaitExit(Duration.ofSeconds(2)), "the client got a wrong reply");
    long millis = stage.awaitAll(client.id(), "DEAD", cluster.kill(client));
    claims.atMost(
        "killed plain Python socket client declared DEAD on all nodes", 1_000, "ms", millis);
  }

  /** Runs early, while only the malformed packets can cause a verdict. */
  @Test
  @Order(2)
  void shouldRejectMalformedMqtt(Claims claims) throws Exception {
    Program witness = stage.paho("witness", 0, 1);
    long position = cluster.verdicts().position();
    DemoNode node = cluster.nodes().get(0);
    List<String> tolerated = new ArrayList<>();
    List<String> uncounted = new ArrayList<>();
    for (MqttInput.Case packet : MqttInput.cases()) {
      double before = metric(node, MQTT_REJECTED);
      if (!isDisconnected(stage.port(0, "mqtt"), packet)) {
        tolerated.add(packet.what());
      }
      // Disconnecting mid-packet is not a protocol violation, so no metric counts it.
      if (!packet.cut() && metric(node, MQTT_REJECTED) <= before) {
        uncounted.add(packet.what());
      }
    }
    List<Object> changes = new ArrayList<>(cluster.verdicts().since(position));
    if (!witness.process().isRunning()) {
      changes.add("the witness was disconnected");
    }
    claims.none(
        "malformed MQTT packets, before or after CONNECT, that do not cause a disconnect",
        "packets",
        tolerated);
    claims.none("malformed MQTT packets not counted in the metrics", "packets", uncounted);
    claims.none(
        "verdict changes and disconnects of other clients caused by malformed MQTT packets",
        "changes",
        changes);
  }

  private static boolean isDisconnected(int port, MqttInput.Case packet) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    try (socket) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write(packet.bytes());
      if (packet.cut()) {
        socket.shutdownOutput();
      }
      socket.getInputStream().readAllBytes();
      return true;
    } catch (IOException e) {
      // A reset means that the node closed the connection with input still unread.
      return !(e instanceof SocketTimeoutException);
    }
  }

  private static double metric(DemoNode node, Pattern names) throws Exception {
    return Scrape.parse(node.api().metrics()).sum(names);
  }

  @Test
  void shouldDetectKilledMosquitto(Claims claims) throws Exception {
    // Many devices set a will. The node ignores it, but must accept them.
    String options = "-t none --will-topic lwt/mosquitto --will-payload gone";
    long killed = stage.mosquitto("mosquitto_sub", "mosquitto", options).process().kill();
    long millis = stage.millisToDead("mosquitto", killed);
    claims.atMost("killed mosquitto_sub declared DEAD on all nodes", 6_000, "ms", millis);
  }

  @Test
  void shouldDetectKilledPaho(Claims claims) throws Exception {
    long millis = stage.millisToDead("killed", stage.paho("killed", 2, 30).process().kill());
    claims.atMost("killed paho client declared DEAD on all nodes", 6_000, "ms", millis);
  }

  @Test
  void shouldDetectHungPaho(Claims claims) throws Exception {
    try (Program client = stage.paho("hung", 2, 2)) {
      long millis = stage.millisToDead("hung", client.process().pause());
      claims.atMost(
          "hung paho client (SIGSTOP, 2 s keep-alive) declared DEAD on all nodes",
          9_000,
          "ms",
          millis);
    }
  }

  @Test
  void shouldReportSessionTakeover(Claims claims) throws Exception {
    Program first = stage.paho("twice", 0, 60);
    stage.paho("twice", 1, 60);
    claims.exactly(
        "paho client receives reason code 0x8E after a session takeover on another node",
        1,
        "clients",
        first.prints("told 142 .*") ? 1 : 0);
  }

  /** The keep-alive is one minute, so only CONNECT and publications count as beats. */
  @Test
  void shouldShowPublishedBeats(Claims claims) throws Exception {
    String options = "-t phial/beats/publisher -m battery=71 --repeat 1000 --repeat-delay 0.5";
    stage.mosquitto("mosquitto_pub", "publisher", options);
    List<String> wrong = new ArrayList<>();
    for (DemoNode node : cluster.nodes()) {
      boolean beats = shows(node, "publisher", 20, row -> row.beats() > 5);
      String row = Stage.row(node, "publisher");
      if (!beats || !row.contains("\"payload\":\"battery=71\"")) {
        wrong.add(node + " shows " + row);
      }
    }
    claims.none(
        "nodes that do not show the beats and payload sent by mosquitto_pub", "nodes", wrong);
  }

  private static boolean shows(
      DemoNode node, String id, int withinSeconds, Predicate<ClientRow> wanted)
      throws InterruptedException {
    Duration limit = Duration.ofSeconds(withinSeconds);
    return Poll.until(limit, () -> node.api().client(id).filter(wanted).isPresent());
  }

  @Test
  void shouldDeclareKilledWebSocketDead(Claims claims) throws Exception {
    Program client = stage.webSocket("python-ws", 0, "&interval=1s", false);
    long millis = stage.millisToDead("python-ws", client.process().kill());
    claims.atMost(
        "killed python3-websockets client declared DEAD on all nodes", 6_000, "ms", millis);
  }

  @Test
  void shouldAcceptBeatsFromCurl(Claims claims) throws Exception {
    Program.assumeInstalled("curl");
    int wrong = 0;
    for (DemoNode node : cluster.nodes()) {
      for (int i = 0; i < 3; i++) {
        String id = "curl-" + node.id() + "-" + i;
        String url = node.ports().url() + "/v1/clients/" + id + "/beat?interval=30s";
        List<String> curl = List.of("curl", "-sf", "-X", "PUT", "--data", "{\"n\":" + i + "}", url);
        boolean isSent = Tool.attempt(Program.LIMIT, curl).exitCode() == 0;
        wrong += isSent && shows(node, id, 2, row -> true) ? 0 : 1;
      }
    }
    claims.none(
        "beats sent with curl to any node that fail or do not register the client", "beats", wrong);
  }

  /** Controls the browser through its debugging protocol. */
  @Test
  void shouldDetectFrozenAndClosedChromiumPages(Claims claims) throws Exception {
    String page =
        "http://127.0.0.1:" + stage.port(0, "websocket") + "/?interval=500ms&count=messages&id=";
    int port = Program.freePort();
    String debugger = "http://127.0.0.1:" + port + "/json";
    try (Program browser =
        stage.client(
            "page-1",
            "chromium",
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--no-first-run",
            "--remote-allow-origins=*",
            "--remote-debugging-port=" + port,
            "--user-data-dir=" + cluster.logs().resolve("chromium"),
            page + "page-1")) {
      JsonObject first =
          new JsonArray(Stage.http("GET", debugger))
              .stream()
                  .map(JsonObject.class::cast)
                  .filter(target -> target.getString("url").endsWith("page-1"))
                  .findFirst()
                  .orElseThrow();
      WebSocket control = Stage.connect(first.getString("webSocketDebuggerUrl"));
      long frozen = System.currentTimeMillis();
      String freeze =
          "{\"id\":1,\"method\":\"Page.setWebLifecycleState\",\"params\":{\"state\":\"frozen\"}}";
      control.sendText(freeze, true).join();
      long millis = stage.millisToDead("page-1", frozen);
      claims.atMost(
          "frozen Chromium page (0.5 s interval) declared DEAD on all nodes", 15_000, "ms", millis);

      String url = URLEncoder.encode(page + "page-2", StandardCharsets.UTF_8);
      JsonObject second = new JsonObject(Stage.http("PUT", debugger + "/new?" + url));
      stage.awaitAll("page-2", "ALIVE", 0);
      long closed = System.currentTimeMillis();
      Stage.http("GET", debugger + "/close/" + second.getString("id"));
      millis = stage.awaitAll("page-2", "LEFT", closed);
      browser.checkRunning();
      claims.atMost("closed Chromium page shown as LEFT on all nodes", 5_000, "ms", millis);
    }
  }

  /** Runs late, because clients that fuzzing registers by chance keep causing verdicts. */
  @Test
  @Order(Order.DEFAULT + 1)
  void shouldSurviveFuzzing(Claims claims) throws Exception {
    // Disable packet loss, so that only fuzzing can cause a verdict.
    cluster.nodes().forEach(node -> cluster.link(node, Link.PERFECT));
    List<String> healthy = new ArrayList<>(cluster.startFleet(20, 20));
    stage.mosquitto("mosquitto_sub", "good-mqtt", "-k 5 -t none");
    stage.webSocket("good-ws", 1, "&interval=1s", true);
    healthy.addAll(List.of("good-mqtt", "good-ws"));
    for (String id : healthy) {
      stage.awaitAll(id, "ALIVE", 0);
    }
    long position = cluster.verdicts().position();
    List<String> findings =
        Fuzzer.fuzz(stage, Duration.ofSeconds(claims.isQuick() ? 5 : 60), claims.seed());
    List<VerdictEvent> dead =
        cluster.verdicts().since(position).stream()
            .map(Sighting::event)
            .filter(e -> e.to().equals("DEAD"))
            .filter(e -> healthy.contains(e.id()) || e.kind().equals(VerdictEvent.NODE))
            .toList();
    claims.none("DEAD verdicts for healthy clients or nodes during port fuzzing", "verdicts", dead);
    claims.none(
        "stack traces leaked to peers, and hung or refused connections, during port fuzzing",
        "answers",
        findings);
    int lost = 0;
    for (String id : healthy) {
      lost += Poll.until(Duration.ofSeconds(10), () -> isAliveOnAllNodes(id)) ? 0 : 1;
    }
    int silent = 0;
    double errors = 0;
    for (DemoNode node : cluster.nodes()) {
      silent += node.api().isReady() && SeedTalk.wrongAnswers(cluster, node) == 0 ? 0 : 1;
      List<String> logged =
          stage.log(node).lines().filter(line -> line.contains(" ERROR ")).toList();
      logged.stream().limit(5).forEach(claims::note);
      errors += metric(node, ERRORS) + logged.size();
    }
    String after = " after fuzzing the UDP, TCP, WebSocket, MQTT and HTTP ports";
    claims.none("healthy clients not ALIVE on all nodes" + after, "clients", lost);
    claims.none("nodes that fail to serve a plain TCP client" + after, "nodes", silent);
    claims.none("internal errors counted or logged by nodes after port fuzzing", "errors", errors);
  }

  private boolean isAliveOnAllNodes(String id) throws InterruptedException {
    for (DemoNode node : cluster.nodes()) {
      if (!shows(node, id, 0, row -> row.verdict().equals("ALIVE"))) {
        return false;
      }
    }
    return true;
  }

  /** Runs last, because the node does not come back. */
  @Test
  @Order(Order.DEFAULT + 2)
  void shouldHandOverClientsWhenNodeLeaves(Claims claims) throws Exception {
    String home = cluster.nodes().get(0).api().client(Stage.PROBED).orElseThrow().home();
    int index = cluster.nodes().indexOf(cluster.node(home));
    Program mqtt = stage.paho("redirected", index, 60);
    Program socket = stage.webSocket("redirected-ws", index, "", false);
    long left = cluster.leave(cluster.node(home));
    int told = mqtt.prints("told 156 127\\.0\\.0\\.1:\\d+.*") ? 1 : 0;
    told += socket.prints("told 1001 use 127\\.0\\.0\\.1:\\d+.*") ? 1 : 0;
    claims.exactly(
        "MQTT 5 and WebSocket clients (one each) redirected by a leaving node", 2, "clients", told);
    // The takeover of a healthy client emits no event, so poll the API for the first probe.
    Predicate<ClientRow> moved = row -> row.verdict().equals("ALIVE") && !row.home().equals(home);
    for (DemoNode node : cluster.nodesUp()) {
      assertTrue(shows(node, Stage.PROBED, 20, moved), "no other node probes the target");
    }
    // The target started after the nodes, so an earlier DEAD was correct.
    List<VerdictEvent> dead =
        cluster.verdicts().since(0).stream()
            .map(Sighting::event)
            .filter(
                e -> e.id().equals(Stage.PROBED) && e.to().equals("DEAD") && e.atMillis() >= left)
            .toList();
    claims.none("DEAD verdicts for a healthy probe target whose node leaves", "verdicts", dead);
  }
}
