package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.metric;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.cli.Main;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class AlertsTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final List<PhialNode> running = new ArrayList<>();
  private final Map<String, String> settings = new HashMap<>(Map.of("alerts.close-after", "1s"));
  @AutoClose private final ReceiverFixture receiver = new ReceiverFixture();
  @TempDir private Path directory;
  private String token = "";

  @AfterEach
  void stop() throws Exception {
    while (!running.isEmpty()) {
      await(running.remove(0).stop());
    }
  }

  private PhialNode start(String id) throws Exception {
    settings.put("node.data-dir", directory.resolve(id).toString());
    PhialNode node = new PhialNode(NodeFixture.config(id, settings), "test");
    running.add(node);
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    return node;
  }

  private PhialNode start(String id, int port) throws Exception {
    settings.put("gossip.port", Integer.toString(port));
    settings.put("hazelcast.port", Integer.toString(port + 1));
    return start(id);
  }

  /** Makes the next nodes share a store, and returns the first of their ports. */
  private int cluster(int seedOffset) {
    int port = NodeFixture.freePorts(6);
    settings.put("clients.dead-retention", "8s");
    settings.put("cluster.view", "hazelcast");
    settings.put("cluster.name", "t" + UUID.randomUUID());
    settings.put("join", "127.0.0.1:" + (port + seedOffset));
    return port;
  }

  /** Repeats the request while the node asks for that. */
  private HttpResponse<String> call(PhialNode node, String method, String path, String body)
      throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("authorization", "Bearer " + token);
    }
    List<HttpResponse<String>> answers = new ArrayList<>();
    until(
        path,
        () -> {
          answers.add(0, HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString()));
          return answers.get(0).statusCode() != 503;
        });
    return answers.get(0);
  }

  private void beat(PhialNode node, String id, String query, String body) throws Exception {
    var answer = call(node, "PUT", "/v1/clients/" + id + "/beat?" + query, body);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  private void crash(PhialNode node, String id) throws Exception {
    beat(node, id, "interval=59s&zone=z1&machine=m1", "last words");
    report(node, id, "broken");
  }

  private void report(PhialNode node, String id, String reason) throws Exception {
    var answer = call(node, "DELETE", "/v1/clients/" + id + "/beat?failure=" + reason, "");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }

  private String forget(PhialNode node, String id) throws Exception {
    return call(node, "DELETE", "/v1/expectations/" + id, "").body();
  }

  /** Returns the alerts by key, or only "partial". A slow machine may cause problems of its own. */
  private Map<String, JsonNode> alerts(PhialNode node) throws Exception {
    JsonNode answer = new ObjectMapper().readTree(call(node, "GET", "/v1/alerts", "").body());
    Map<String, JsonNode> alerts = new TreeMap<>();
    answer.at("/alerts").forEach(alert -> alerts.put(alert.at("/key").asText(), alert));
    alerts.keySet().removeIf(key -> key.startsWith("problem:"));
    return answer.at("/partial").asBoolean() ? Map.of("partial", answer) : alerts;
  }

  private Map<String, JsonNode> untilOpen(PhialNode node, String... keys) throws Exception {
    List<Map<String, JsonNode>> last = new ArrayList<>(List.of(Map.of()));
    try {
      until(
          "alerts",
          () -> {
            last.set(0, alerts(node));
            return last.get(0).keySet().equals(Set.of(keys));
          });
    } catch (AssertionError e) {
      assertThat(last.get(0)).containsOnlyKeys(keys);
    }
    return last.get(0);
  }

  private void untilPastRetention(PhialNode node, String id) throws Exception {
    until(
        id, () -> NodeFixture.json(node, "/v1/clients/" + id).path("silenceMs").asLong() > 10_000);
  }

  @Test
  void shouldCloseOnRecoveryGoodbyeAndForgetting() throws Exception {
    PhialNode node = start("n1");
    for (String id : List.of("a", "b", "c")) {
      crash(node, id);
    }
    untilOpen(node, "client:a", "client:b", "client:c");
    until("the explanation", () -> alerts(node).toString().contains("last words"));
    assertThat(alerts(node).get("client:a").toString())
        .contains("broken", "last words", "z1", "m1");
    assertThat(call(node, "GET", "/v1/clients/a", "").body()).contains("\"machine\":\"m1\"");
    assertThat(metric(node, "phial_alerts_open{kind=\"CLIENT\"}")).isEqualTo(3);

    beat(node, "a", "interval=59s", "");
    call(node, "DELETE", "/v1/clients/b/beat", "");
    forget(node, "c");
    untilOpen(node);
  }

  @Test
  void shouldNotMissAFailedRunThatASuccessFollowsAtOnce() throws Exception {
    settings.put("alerts.close-after", "1h");
    PhialNode node = start("n1");
    beat(node, "backup", "interval=1h&grace=1h&run=start", "disk\0full");
    report(node, "backup", "broken");
    beat(node, "backup", "interval=1h&grace=1h&exit=0", "fine");
    assertThat(untilOpen(node, "client:backup").toString()).contains("broken", "disk full");
    until("the recovery", () -> alerts(node).get("client:backup").at("/closesAt").isNumber());
  }

  @Test
  void shouldRaiseForAMemberOnlyIfItNeverCameUpOrKeepsRestarting() throws Exception {
    settings.putAll(Map.of("expect.ids", "web min=2", "expect.within", "1s"));
    PhialNode node = start("n1");
    crash(node, "web/dead");
    for (int run = 1; run <= 4; run++) {
      beat(node, "web/loop", "interval=59s&incarnation=" + run, "");
    }
    try (Socket agent = new Socket(InetAddress.getLoopbackAddress(), node.info().tcp().port())) {
      String line = "DOWN web/new interval=1s state=failed reason=404\n";
      agent.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
      assertThat(untilOpen(node, "group:web", "client:web/loop", "client:web/new").toString())
          .contains("1 of 2", "keeps restarting");
    }
    beat(node, "web/2", "interval=59s", "");
    untilOpen(node, "client:web/loop", "client:web/new");
  }

  @Test
  void shouldRaiseForAMissedJobInAGroupThatHasItsMinimum() throws Exception {
    settings.put("expect.ids", "shop min=1");
    PhialNode node = start("n1");
    beat(node, "shop/web", "interval=59s", "");
    beat(node, "shop/backup", "interval=100ms&grace=100ms&exit=0", "");

    untilOpen(node, "client:shop/backup");
  }

  @Test
  void shouldGiveAGroupTimeUntilItHasReachedItsMinimum() throws Exception {
    settings.putAll(Map.of("expect.ids", "slow min=1, web min=1", "expect.within", "1h"));
    PhialNode node = start("n1");
    beat(node, "web/0", "interval=59s", "");
    until(
        "the count",
        () ->
            call(node, "GET", "/v1/expectations", "")
                .body()
                .matches(".*\"partial\":false.*\"met\":true.*"));
    report(node, "web/0", "broken");
    untilOpen(node, "group:web");
  }

  @Test
  void shouldRaiseForAnExpectedClientThatStaysAwayAndForAProblem() throws Exception {
    settings.putAll(Map.of("expect.ids", "db", "expect.within", "1s"));
    Files.createDirectories(directory.resolve("n1"));
    Files.writeString(directory.resolve("n1/phial.db"), "garbage".repeat(100));
    PhialNode node = start("n1");
    beat(node, "db", "interval=59s", "");
    call(node, "DELETE", "/v1/clients/db/beat", "");
    until("the reason", () -> alerts(node).toString().contains("is expected, but has left"));
    while (metric(node, "phial_alerts_open{kind=\"PHIAL\"}") == 0) {
      Thread.sleep(200);
    }
    assertThat(call(node, "GET", "/v1/alerts", "").body()).contains("phial.db was damaged");
  }

  @Test
  void shouldTellTheReceiversThatTheViewStoreIsAway() throws Exception {
    settings.put("alerts.receivers", receiver.url("/chat"));
    PhialNode node = start("n1");
    await(node.stopStore());
    while (!receiver.requests.toString().contains("cannot reach the store")) {
      Thread.sleep(200);
    }
  }

  @Test
  void shouldShowEachTenantItsOwnDeathsWhileAnotherFloods() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    settings.put("auth.jwks", Files.writeString(directory.resolve("k"), issuer.jwks()).toString());
    PhialNode node = start("n1");
    long expiry = System.currentTimeMillis() + 3_600_000;
    List<String> all = List.of("*");
    token = issuer.issue(new Rights("all", all, all, all, false, expiry));
    for (int i = 0; i < 400; i++) {
      crash(node, "loud/" + i + "/x");
      beat(node, "loud/flap", "interval=59s", "");
      call(node, "DELETE", "/v1/clients/loud/flap/beat", "");
    }
    for (int i = 0; i < 3; i++) {
      crash(node, "quiet/" + i);
    }
    until(
        "all deaths",
        () -> alerts(node).values().stream().mapToInt(a -> a.at("/count").asInt()).sum() == 403);
    assertThat(alerts(node)).hasSizeLessThan(60).containsKey("many:loud/");

    List<String> quiet = List.of("quiet/");
    token = issuer.issue(new Rights("q", quiet, quiet, quiet, false, expiry));
    untilOpen(node, "client:quiet/0", "client:quiet/1", "client:quiet/2");
    assertThat(forget(node, "loud/")).contains("403");
    List<String> one = List.of("loud/399/");
    token = issuer.issue(new Rights("o", one, one, one, false, expiry));
    JsonNode part = untilOpen(node, "many:loud/").get("many:loud/");
    assertThat(part.at("/reason").asText() + part.at("/examples"))
        .isEqualTo("1 client has failed[\"loud/399/x\"]");
  }

  @Test
  void shouldNameOverdueClientsOnlyToThoseWhoMayReadThem() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    settings.put("auth.jwks", Files.writeString(directory.resolve("k"), issuer.jwks()).toString());
    settings.put("alerts.receivers", receiver.url("/chat") + " format=text prefix=bank/");
    settings.put("mqtt.broker.url", "mqtt://127.0.0.1:" + NodeFixture.freePort());
    settings.put("mqtt.broker.topics", "tele/{id} interval=learn");
    settings.putAll(Map.of("expect.ids", "shop/till,bank/safe", "expect.within", "5s"));
    PhialNode node = start("n1");
    List<String> shop = List.of("shop/");
    long expiry = System.currentTimeMillis() + 3_600_000;
    token = issuer.issue(new Rights("s", shop, shop, shop, false, expiry));

    until("the chat", 120, () -> receiver.requests.toString().contains("overdue: bank/safe and 1"));
    until("the alert", () -> alerts(node).toString().contains("shop/till"));

    assertThat(receiver.requests.toString()).doesNotContain("shop/till");
    for (String path : List.of("/v1/alerts", "/v1/summary", "/v1/history", "/v1/nodes")) {
      assertThat(call(node, "GET", path, "").body()).as(path).doesNotContain("bank/safe");
    }
  }

  @Test
  void shouldKeepTheAlertOfAClientPastItsRetentionWhenAllNodesRestart() throws Exception {
    int port = cluster(0);
    start("n1", port);
    start("n2", port + 2);
    until(
        "two owners",
        () -> NodeFixture.json(running.get(0), "/v1/nodes").at("/nodes/1/slots").asInt() > 0);
    crash(running.get(0), "gone");
    crash(running.get(0), "back");
    var before = untilOpen(running.get(1), "client:gone", "client:back").get("client:gone");
    untilPastRetention(running.get(0), "gone");
    stop();

    // The evaluating node has lost its disk, and changes its empty copy before the other starts.
    Files.move(directory.resolve("n1"), directory.resolve("lost"));
    crash(start("n1", port), "back");
    untilOpen(running.get(0), "client:back");
    start("n2", port + 2);
    untilOpen(running.get(1), "client:gone", "client:back");
    beat(running.get(0), "back", "interval=59s", "");
    for (PhialNode node : running) {
      assertThat(untilOpen(node, "client:gone").get("client:gone")).isEqualTo(before);
    }
    assertThat(forget(running.get(1), "gone")).contains("\"alerted\":true");
    untilOpen(running.get(1));
  }

  @Test
  void shouldDeliverWhatEachNodeFoundWhileItWasAlone() throws Exception {
    int port = cluster(0);
    settings.put("alerts.receivers", receiver.url("/api/v2/alerts"));
    receiver.status = 503;
    for (int i = 0; i < 2; i++) {
      settings.put("join", "127.0.0.1:" + (port + 2 * i));
      PhialNode node = start("n" + i, port + 2 * i);
      crash(node, "back" + i);
      untilOpen(node, "client:back" + i);
      beat(node, "back" + i, "interval=59s", "");
      untilOpen(node);
      stop();
    }
    start("n1", port + 2);
    PhialNode first = start("n0", port);
    untilOpen(first);
    until("n1 to follow", () -> metric(running.get(0), "phial_alerts_evaluating") == 0);
    receiver.status = 200;
    receiver.untilHeard("back0", "missed");
    receiver.untilHeard("back1", "missed");
  }

  @Test
  void shouldDeliverAfterARestartWhatTheReceiverMissed() throws Exception {
    settings.put("alerts.receivers", receiver.url("/api/v2/alerts"));
    PhialNode node = start("n1");
    crash(node, "told");
    receiver.untilHeard("told", "open");
    receiver.status = 503;
    crash(node, "stays");
    crash(node, "back");
    untilOpen(node, "client:told", "client:stays", "client:back");
    beat(node, "told", "interval=1h", "");
    beat(node, "back", "interval=1h", "");
    untilOpen(node, "client:stays");
    stop();

    start("n1");
    receiver.status = 200;
    receiver.untilHeard("told", "closed");
    receiver.untilHeard("stays", "open");
    receiver.untilHeard("back", "missed");
  }

  @Test
  void shouldRememberAMessageThatWasAcceptedJustBeforeAStop() throws Exception {
    settings.put("alerts.receivers", receiver.url("/api/v2/alerts"));
    crash(start("n1"), "told");
    receiver.untilHeard("told", "open");
    stop();

    receiver.status = 503;
    PhialNode node = start("n1");
    untilOpen(node, "client:told");
    beat(node, "told", "interval=1h", "");
    untilOpen(node);
    receiver.status = 200;
    receiver.untilHeard("told", "closed");
  }

  @Test
  void shouldTestEachReceiverAndCallTheWatchdog() throws Exception {
    settings.put("alerts.watchdog-url", receiver.url("/watchdog"));
    settings.put(
        "alerts.receivers",
        receiver.url("/chat").replace("://", "://me:p%40ss@")
            + ", phone "
            + receiver.url("/topic format=text header=X-Key:k")
            + ", gone http://127.0.0.1:1/s3cret");
    PhialNode node = start("n1");
    var phial = new CommandLineFixture();
    assertThat(phial.run("alerts", "test", "--node", "http://" + node.info().http())).isOne();
    assertThat(phial.output())
        .containsPattern("slack +slack +HTTP status 200\nphone +text +HTTP status 200\ngone ")
        .doesNotContain("s3cret", "Exception");
    assertThat(receiver.requests)
        .anyMatch(
            one -> one.matches("(?s)/chat .*Basic bWU6cEBzcw==.*\\{\"text\":.*test message.*"))
        .anyMatch(one -> one.matches("(?s)/topic .*X-key=\\[k].*test message.*"));
    until("the watchdog", () -> receiver.requests.toString().contains("/watchdog"));
  }

  @Test
  void shouldListAProblemWhileTheNextSenderLacksAReceiver() throws Exception {
    int port = cluster(0);
    String chat = "chat " + receiver.url("/chat");
    settings.put("alerts.receivers", chat + ", pager " + receiver.url("/pager"));
    PhialNode sender = start("n1", port);
    settings.put("alerts.receivers", chat);
    start("n2", port + 2);

    until(
        "a problem",
        () ->
            call(sender, "GET", "/v1/nodes", "")
                .body()
                .matches("(?s).*n2 lacks [^\"]*: pager\".*"));
  }

  @Test
  void shouldOpenAndCloseAnAlertInAlertmanager() throws Exception {
    Program.need("prometheus-alertmanager", "prometheus-alertmanager");
    String address = "127.0.0.1:" + NodeFixture.freePort();
    Path config =
        Files.writeString(
            directory.resolve("alertmanager.yaml"),
            """
            route: {receiver: hook, group_by: [id], group_wait: 0s, group_interval: 1s}
            receivers: [{name: hook, webhook_configs: [{url: "%s"}]}]
            """
                .formatted(receiver.url("/hook")));
    settings.put("alerts.receivers", "http://" + address + " format=alertmanager");
    settings.put("http.public-url", "https://phial.example/");
    try (Program alertmanager =
        Program.start(
            List.of(
                "prometheus-alertmanager",
                "--config.file=" + config,
                "--storage.path=" + directory.resolve("alertmanager"),
                "--cluster.listen-address=",
                "--web.listen-address=" + address))) {
      until("Alertmanager", () -> alertmanager.output().contains("Listening"));
      PhialNode node = start("n1");
      crash(node, "shop/web/0");
      JsonNode alert = untilNotified("shop/web/0", "firing");
      assertThat(alert.at("/labels").toString())
          .contains(
              "PhialClientDead", "\"group\":\"shop/web\"", "\"zone\":\"z1\"", "\"machine\":\"m1\"");
      assertThat(alert.at("/annotations").toString())
          .contains("broken", "last words", "https://phial.example/#/clients/shop%2Fweb%2F0");
      beat(node, "shop/web/0", "interval=1h", "");
      untilNotified("shop/web/0", "resolved");

      var phial = new CommandLineFixture();
      assertThat(phial.run("alerts", "test", "--node", "http://" + node.info().http())).isZero();
      untilNotified("test", "firing");
    }
  }

  /** Waits until Alertmanager passes an alert on. */
  private JsonNode untilNotified(String id, String status) throws Exception {
    until(id + " " + status, () -> receiver.last(id).path("status").asText().equals(status));
    return receiver.last(id);
  }

  @Test
  void shouldContinueWhenTheEvaluatingNodeIsKilled() throws Exception {
    int port = cluster(2);
    settings.put("alerts.receivers", receiver.url("/api/v2/alerts"));
    List<String> command = new ArrayList<>();
    command.addAll(
        List.of("env", "PHIAL_GOSSIP_KEYS=7:AAECAwQFBgcICQoLDA0ODw==," + NodeFixture.CLUSTER));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp"));
    command.addAll(List.of(System.getProperty("java.class.path"), Main.class.getName(), "node"));
    command.addAll(List.of("--id=n1", "--tcp-port=0", "--udp-port=0", "--http-port=0"));
    command.addAll(
        List.of(
            "--gossip-port=" + port, "--hazelcast-port=" + (port + 1), "--hazelcast-bus-port=0"));
    settings.forEach((name, value) -> command.add("--" + name.replace('.', '-') + "=" + value));
    PhialNode next = start("n2", port + 2);
    PhialNode last = start("n3", port + 4);
    JsonNode before;
    try (Program first = Program.start(command)) {
      while (!first.output().contains("this node evaluates the alerts")) {
        assertThat(first.output()).doesNotContain("phial: ");
        Thread.sleep(200);
      }
      until("n2 to follow", () -> metric(next, "phial_alerts_evaluating") == 0);
      untilOpen(last);
      crash(last, "back");
      receiver.untilHeard("back", "open");
      crash(last, "gone");
      before = untilOpen(last, "client:gone", "client:back").get("client:gone");
      untilPastRetention(last, "gone");
    }

    until("n2 to evaluate", () -> metric(next, "phial_alerts_evaluating") == 1);
    until("a whole answer", () -> !alerts(last).containsKey("partial"));
    beat(last, "back", "interval=59s", "");
    crash(last, "new");
    var after = untilOpen(last, "client:gone", "client:new", "node:n1");
    assertThat(after.get("client:gone")).isEqualTo(before);
    receiver.untilHeard("back", "closed");
    receiver.untilHeard("new", "open");
    receiver.untilHeard("n1", "open");
    token = NodeFixture.asOwnUser(last).substring("Bearer ".length());
    forget(last, "n1");
    untilOpen(last, "client:gone", "client:new");
    assertThat(metric(last, "phial_alerts_evaluating")).isZero();
  }
}
