package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.phial.node.events.EventJson;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Tests the exact output of the query commands against handwritten responses. */
@Timeout(60)
class QueryCommandsTest {
  private static final String NODES =
      """
      {"self":"n1","epoch":7,"usable":true,"problems":[],
      "nodes":[{"id":"n1","zone":"","state":"ALIVE",
      "incarnation":5,"phi":0.25,"silenceMs":-1,"roundTripMs":-1,"observed":false,"slots":4096,
      "endpoints":{"gossip":"127.0.0.1:7946","tcp":"a","udp":"b","http":"c"},"reason":"self"}]}
      """;
  private static final String CLIENT =
      """
      {"id":"%s","verdict":"ALIVE","phi":0.1,"transport":"UDP","intervalMs":1000,"silenceMs":12,
      "beats":3,"lossRate":0.0,"home":"n1","slot":3,"reason":"beat 12 ms ago"}
      """;

  private static final String JOB =
      """
      {"id":"job","transport":"TCP","protocol":"http",
      "history":[{"at":1500,"verdict":"LEFT","evidence":"GOODBYE","reason":"said goodbye"}]}
      """;

  private static final String GROUPS =
      """
      {"partial":%s,
      "total":{"live":2,"clients":{"UNKNOWN":0,"ALIVE":1,"SUSPECT":1,"DEAD":3,"LEFT":0}},
      "groups":[{"id":"shop/web","leaf":false,"live":2,
      "clients":{"UNKNOWN":0,"ALIVE":1,"SUSPECT":1,"DEAD":3,"LEFT":0}}]}
      """;

  private final CommandLineFixture phial = new CommandLineFixture();
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private HttpServer server;
  private volatile String nodes = NODES;
  private volatile String summary = "{\"nodes\":[]}";
  private volatile String expectations = "";

  @BeforeEach
  void serve() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::answer);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
    threads.shutdownNow();
  }

  private String api() {
    return "--node=http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().toString();
    asked.add(path);
    if (path.equals("/v1/nodes")) {
      send(exchange, 200, nodes);
    } else if (path.equals("/v1/expectations") && !expectations.isEmpty()) {
      send(exchange, 200, expectations);
    } else if (path.startsWith("/v1/expectations/")) {
      send(exchange, 200, "{\"id\":\"shop/web\",\"removed\":" + path.contains("shop") + "}");
    } else if (path.startsWith("/v1/mutes")) {
      String mute = "\"id\":\"shop/\",\"until\":7200123,\"reason\":\"new disk\"";
      send(
          exchange,
          200,
          String.format(
              Locale.ROOT,
              "{%s,\"mutes\":[{%s}],\"ended\":%s}",
              mute,
              mute,
              path.contains("shop")));
    } else if (path.startsWith("/v1/groups")) {
      send(exchange, 200, GROUPS.formatted(path.endsWith("cut")));
    } else if (path.equals("/v1/summary")) {
      send(exchange, 200, summary);
    } else if (path.equals("/v1/clients/job")) {
      send(exchange, 200, JOB);
    } else if (path.contains("verdict=LEFT")) {
      send(exchange, 200, "{\"clients\":[" + JOB + "]}");
    } else if (path.equals("/v1/clients/a%2F1")) {
      send(exchange, 200, CLIENT.formatted("a/1"));
    } else if (path.startsWith("/v1/clients?limit=10000&local=false")) {
      send(exchange, 200, clients(path.contains("after=") ? 5 : 10_000));
    } else if (path.startsWith("/v1/clients?")) {
      send(exchange, 200, clients(path.endsWith("nobody") ? 0 : 2));
    } else if (path.startsWith("/v1/events")) {
      events(exchange);
    } else {
      send(exchange, 404, "{\"detail\":\"no client nobody\"}");
    }
  }

  private static String clients(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> CLIENT.formatted("c" + i))
        .collect(Collectors.joining(",", "{\"total\":10005,\"partial\":true,\"clients\":[", "]}"));
  }

  private void events(HttpExchange exchange) throws IOException {
    exchange.sendResponseHeaders(200, 0);
    String id = exchange.getRequestHeaders().getFirst("last-event-id");
    String event = EventJson.encode(PuppetNode.event(id == null ? "first" : "after " + id));
    try (OutputStream body = exchange.getResponseBody()) {
      body.write(
          (": hello\n\nevent: missed\ndata: {\"missed\":"
                  + (id == null ? "3" : "null")
                  + "}\n\nevent: verdict\nid: x-1\ndata: "
                  + event
                  + "\n\n")
              .getBytes(StandardCharsets.UTF_8));
    }
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (text.contains("\"detail\"")) {
      exchange.getResponseHeaders().add("content-type", "application/problem+json");
    }
    exchange.sendResponseHeaders(status, bytes.length);
    try (OutputStream body = exchange.getResponseBody()) {
      body.write(bytes);
    }
  }

  @Test
  void shouldPrintGroups() {
    assertThat(phial.run("groups", "shop/cut", api())).isZero();
    assertThat(asked).containsExactly("/v1/groups?limit=100&prefix=shop%2Fcut");
    assertThat(phial.output())
        .isEqualTo(
            """
            GROUP      LIVE  ALIVE  SUSPECT  DEAD  LEFT  UNKNOWN
            shop/web/  2     1      1        3     0     0
            (total)    2     1      1        3     0     0
            The counts may be incomplete.
            """);
  }

  @ParameterizedTest
  @CsvSource({"shop, 2, 0", "shop, 3, 4", "cut, 2, 0", "cut, 3, 6", "shop, 0, 2", "'', 1, 2"})
  void shouldCheckTheMinimumOfAGroup(String group, String min, int exitCode) {
    assertThat(phial.run("check", group, "--min", min, api())).isEqualTo(exitCode);
  }

  @Test
  void shouldNotLookGreenWhileAnExpectationIsUnmet() {
    expectations =
        """
        {"partial":true,"expectations":[{"id":"shop","min":3,"live":2,"met":false,"source":"api"}]}
        """;
    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.output())
        .contains("! group shop is below its minimum: 2 of 3", "may be too low");
    assertThat(phial.run("check", "shop", api())).isEqualTo(4);
  }

  @Test
  void shouldStartListAndEndMutes() {
    assertThat(phial.run("mute", "shop/", "--for", "2h", "--reason", "a & b", api())).isZero();
    assertThat(asked).startsWith("/v1/mutes/shop%2F?for=2h&reason=a%20%26%20b");
    assertThat(phial.output()).contains("Muted shop/ until 1970-01-01T02:00:00Z\n");
    assertThat(phial.run("mute", api())).isZero();
    assertThat(phial.output()).contains("shop/   1970-01-01T02:00:00Z  new disk");
    assertThat(phial.run("mute", "shop/", "--end", api())).isZero();
    assertThat(phial.run("mute", "typo", "--end", api())).isOne();
    assertThat(phial.run("mute", "--for", "2h", api())).isEqualTo(2);
    assertThat(phial.run("mute", "shop/", "--end", "--for", "2h", api())).isEqualTo(2);
  }

  @Test
  void shouldExpectAndForget() {
    assertThat(phial.run("expect", "shop/web", "--min", "2", api())).isZero();
    assertThat(asked).containsExactly("/v1/expectations/shop%2Fweb?min=2");
    assertThat(phial.run("expect", "shop/web", "--min", "0", api())).isEqualTo(2);
    assertThat(phial.run("forget", "shop/web", api())).isZero();
    assertThat(phial.run("forget", "typo", api())).isOne();
  }

  @Test
  void shouldExpectAJob() {
    assertThat(
            phial.run(
                "expect",
                "backup",
                "--cron",
                "0 3 * * 1,5",
                "--tz=UTC",
                "--new-url",
                "--label=a=b",
                api()))
        .isZero();
    assertThat(asked.get(0))
        .contains(
            "/v1/expectations/backup?",
            "cron=0%203%20*%20*%201%2C5",
            "tz=UTC",
            "new-url=true",
            "labels=a%3Db");
    assertThat(phial.run("expect", "--every", "1h", api())).isEqualTo(2);
  }

  @Test
  void shouldListAlerts() {
    String alerts =
        """
        {"partial":true,"alerts":[
        {"subject":"backup","kind":"CLIENT","openedAt":1,"reason":"failed","details":"a\\nfull\\n"},
        {"subject":"n1","kind":"PHIAL","runbook":"/runbook#clock"},
        {"subject":"","kind":"MANY","openedAt":9000,"reason":"12 clients","closesAt":2,
        "since":1000,"recoveredAt":47600,"downMs":16200,"outages":2}]}
        """;
    server.createContext("/v1/alerts", exchange -> send(exchange, 200, alerts));
    assertThat(phial.run("alerts", api())).isZero();
    assertThat(phial.output())
        .containsPattern("backup +CLIENT .* open +failed \\(full\\)")
        .containsPattern("\\* +MANY +47s \\(down for 16s in 2 outages\\) +recovering +12 clients")
        .containsPattern("Runbook for n1: http://[^/]+/runbook#clock")
        .contains("may be out of date");
  }

  @Test
  void shouldGiveAnIncidentOneLength() {
    String history =
        """
        {"entries":[
        {"kind":"client","subject":"a","state":"DEAD","since":1000,"at":5000},
        {"kind":"alert","subject":"a","state":"closed","since":1000,"at":9400,"downMs":8300,"outages":1},
        {"kind":"alert","subject":"c","state":"closed","since":0,"at":60000,"downMs":0,"unknownMs":60000},
        {"kind":"alert","subject":"b","state":"closed","since":0,"at":90000,"downMs":30000,"outages":1,
        "unknownMs":60000}]}
        """;
    server.createContext("/v1/history", exchange -> send(exchange, 200, history));
    assertThat(phial.run("history", api())).isZero();
    assertThat(phial.output())
        .doesNotContain(" 4s")
        .containsPattern("a +closed +8s ")
        .containsPattern("c +closed +1m \\(unknown for 1m\\) ")
        .containsPattern("b +closed +1m30s \\(down for 30s, unknown for 1m\\) ");
  }

  @Test
  void shouldShowAProbeThatKeepsFailingWithoutPhiOrDeadline() {
    String site =
        """
        {"id":"site","verdict":"ALIVE","health":"KEEPS_FAILING","failing":true,"protocol":"probe",
        "intervalMs":1000,"home":"n1","reason":"keeps failing: 9 of 64 checks failed"}
        """;
    server.createContext("/v1/clients/site", exchange -> send(exchange, 200, site));
    assertThat(phial.run("check", "site", api())).isEqualTo(4);
    assertThat(phial.output()).contains("is ALIVE but keeps failing: 9 of 64");
    assertThat(phial.run("explain", "site", api())).isZero();
    assertThat(phial.output()).contains("checks it every 1s").doesNotContain("schedule", "silent");
  }

  @Test
  void shouldListMembers() {
    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.out)
        .hasToString(
            """
            self n1  epoch 7  view usable
            ID  ZONE  STATE  PHI   SILENCE  RTT  SLOTS  GOSSIP          REASON
            n1  -     ALIVE  0.25  -        -    4096   127.0.0.1:7946  self
            """);
  }

  @Test
  void shouldPrintMembersAsJson() throws IOException {
    assertThat(phial.run("members", api(), "-o=json")).isZero();
    assertThat(phial.out.toString().lines()).hasSize(1);
    JsonMapper mapper = JsonMapper.builder().build();
    assertThat(mapper.readTree(phial.out.toString())).isEqualTo(mapper.readTree(NODES));
  }

  @Test
  void shouldListClientsPageByPage() throws IOException {
    assertThat(phial.run("clients", api(), "--limit", "20000", "-o=json", "--verdict", "alive"))
        .isZero();
    JsonNode answer = JsonMapper.builder().build().readTree(phial.out.toString());

    assertThat(answer.path("clients")).hasSize(10_005);
    assertThat(answer.path("partial").booleanValue()).isTrue();
    assertThat(asked)
        .containsExactly(
            "/v1/clients?limit=10000&local=false&verdict=ALIVE",
            "/v1/clients?limit=10000&local=false&after=c9999&verdict=ALIVE");
  }

  @Test
  void shouldExplainThatTheHeartbeatPortIsNotTheApi() throws Exception {
    try (ServerSocket beats = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Future<Integer> exit =
          threads.submit(() -> phial.run("members", "--node=127.0.0.1:" + beats.getLocalPort()));
      try (Socket socket = beats.accept()) {
        socket.getOutputStream().write("ERR unknown command\n".getBytes(StandardCharsets.UTF_8));

        assertThat(exit.get()).isEqualTo(Main.FAILED);
      }
    }
    assertThat(phial.err.toString()).contains("http.port");
  }

  @Test
  void shouldAcceptAnAddressCopiedFromThePage() {
    assertThat(phial.run("members", api() + "#/clients?search=a")).isZero();
    assertThat(phial.run("members", api().replace("http://", ""))).isZero();
  }

  @Test
  void shouldSuggestTheCommandThatWasMeant() {
    assertThat(phial.run("member")).isEqualTo(Main.MISUSED);
    assertThat(phial.err.toString()).contains("did you mean 'phial members'?");
  }

  @Test
  void shouldListClientsAsATable() {
    assertThat(phial.run("clients", api(), "--local")).isZero();
    assertThat(phial.out.toString())
        .startsWith("ID  VERDICT  PHI   VIA  INTERVAL  SILENCE  BEATS  HOME  REASON\n")
        .contains("c1  ALIVE    0.10  UDP  1s        12ms     3      n1    beat 12 ms ago\n")
        .endsWith("2 of 10005 clients; the list may be incomplete\n");
    assertThat(asked).containsExactly("/v1/clients?limit=1000&local=true");
  }

  @Test
  void shouldRejectAnUnknownVerdictWithoutAskingTheNode() {
    assertThat(phial.run("clients", api(), "--verdict", "x")).isEqualTo(Main.MISUSED);
    assertThat(phial.err.toString()).contains("--verdict", "ALIVE", "was 'x'");
    assertThat(asked).isEmpty();
  }

  @Test
  void shouldShowTheProtocolAndTheHistory() {
    assertThat(phial.run("clients", api(), "--verdict", "left")).isZero();
    assertThat(phial.out.toString()).contains(" HTTP ");
    assertThat(phial.run("clients", api(), "job")).isZero();
    assertThat(phial.out.toString())
        .endsWith("1970-01-01T00:00:01.500Z  LEFT     GOODBYE   said goodbye\n");
  }

  @Test
  void shouldExplainAClient() {
    assertThat(phial.run("clients", api(), "a/1")).isZero();
    assertThat(phial.out.toString()).contains("verdict    ALIVE\n", "reason     beat 12 ms ago\n");
    assertThat(phial.run("clients", api(), "nobody")).isEqualTo(Main.FAILED);
    assertThat(phial.err).hasToString("no client nobody; 'phial groups' shows what you may read\n");
  }

  @Test
  void shouldListAGroupWhenNoClientHasItsName() {
    assertThat(phial.run("clients", api(), "shop/web")).isZero();
    assertThat(phial.out.toString()).contains("c0 ", "c1 ");
    assertThat(asked).last().asString().endsWith("&prefix=shop%2Fweb");
  }

  @Test
  void shouldWatchAndComeBackWhereItWas() {
    assertThat(phial.run("watch", api(), "--count", "2", "-o=json")).isZero();
    assertThat(phial.out)
        .hasToString(
            EventJson.encode(PuppetNode.event("first"))
                + "\n"
                + EventJson.encode(PuppetNode.event("after x-1"))
                + "\n");
    assertThat(phial.err.toString())
        .contains(
            "3 changes were missed",
            "changes may have been missed",
            "the node ended the stream",
            "reconnected");
  }

  private void serveClient(Map<String, Object> client) throws IOException {
    String json = new JsonMapper().writeValueAsString(client);
    server.createContext("/v1/clients/x", exchange -> send(exchange, 200, json));
  }

  @ParameterizedTest
  @CsvSource({
    "ALIVE, 300000, 5400000, 0, becomes SUSPECT in 5m and DEAD in 1h30m.",
    "SUSPECT, -1, 2500, 3, becomes DEAD in 2.5s.",
    "SUSPECT, -1, -1, 3, about to become DEAD",
    "DEAD, -1, -1, 4, stays listed",
    "LEFT, -1, -1, 5, forgets it",
    "UNKNOWN, 1, 2, 6, One heartbeat makes it ALIVE."
  })
  void shouldCheckAndExplainEveryVerdict(
      String verdict, int suspectInMs, int deadInMs, int exitCode, String next) throws IOException {
    serveClient(
        Map.of("id", "x", "verdict", verdict, "suspectInMs", suspectInMs, "deadInMs", deadInMs));
    assertThat(phial.run("check", api(), "-q", "x")).isEqualTo(exitCode);
    assertThat(phial.run("explain", api(), "x")).isZero();
    assertThat(phial.out.toString()).startsWith("Client x is " + verdict + ".").contains(next);
  }

  @Test
  void shouldExplainTheDeadlineAndTheBlindTime() throws IOException {
    var blind = Map.of("ms", 30_000, "reason", "the MQTT broker was away");
    serveClient(
        Map.of(
            "id", "x", "verdict", "UNKNOWN", "deadInMs", 9, "deadlineMs", 5_500, "blind", blind));
    assertThat(phial.run("explain", api(), "x")).isZero();
    assertThat(phial.out.toString())
        .contains("5.5s of silence", "DEAD comes 30s later, because the MQTT broker was away.");
  }

  @Test
  void shouldFailTheCheckOfALiveClientThatKeepsRestarting() throws IOException {
    serveClient(Map.of("id", "x", "verdict", "ALIVE", "health", "RESTARTING", "failing", true));
    assertThat(phial.run("check", api(), "-q", "x")).isEqualTo(4);
  }

  @Test
  void shouldNotGuessTheProtocolOfAJob() throws IOException {
    serveClient(Map.of("id", "x", "verdict", "DEAD", "kind", "job", "transport", "UDP"));
    assertThat(phial.run("explain", api(), "x")).isZero();
    assertThat(phial.out.toString()).contains("when a run succeeds").doesNotContain("UDP");
  }

  @Test
  void shouldNameNoProtocolForAServiceThatThisNodeHasNotHeard() throws IOException {
    serveClient(Map.of("id", "x", "verdict", "DEAD", "transport", "UDP", "beats", 0));
    assertThat(phial.run("explain", api(), "x")).isZero();
    assertThat(phial.out.toString()).contains("monitors this service. It has been silent");
  }

  @Test
  void shouldTellAnUnknownIdFromAFailedQuestion() {
    server.createContext("/v1/clients/busy", exchange -> send(exchange, 503, "{}"));
    server.createContext("/other", exchange -> send(exchange, 200, "{}"));
    assertThat(phial.run("check", api(), "n1")).isZero();
    assertThat(phial.run("check", api(), "n1", "--kind=client")).isEqualTo(6);
    assertThat(phial.run("check", api(), "a/1", "--kind=node")).isEqualTo(6);
    assertThat(phial.run("check", api(), "busy")).isEqualTo(Main.FAILED);
    assertThat(phial.run("check", api() + "missing", "a/1")).isEqualTo(Main.FAILED);
    assertThat(phial.run("check", api() + "other", "a/1")).isEqualTo(Main.FAILED);
  }

  @Test
  void shouldPreferTheFlagToTheVariable() {
    assertThat(
            phial.run(
                Map.of("PHIAL_NODE", "127.0.0.1:" + server.getAddress().getPort()), "members"))
        .isZero();
    Map<String, String> wrong = Map.of("PHIAL_NODE", "ftp://x");
    assertThat(phial.run(wrong, "members", api())).isZero();
    assertThat(phial.run(wrong, "members")).isEqualTo(Main.MISUSED);
    assertThat(phial.err.toString()).startsWith("PHIAL_NODE must be a URL");
  }

  @Test
  void shouldExplainALogLineByLine() throws IOException {
    serveClient(Map.of("id", "x", "verdict", "DEAD", "payload", "copying\ndisk full\n"));

    assertThat(phial.run("explain", api(), "x")).isZero();
    assertThat(phial.out.toString()).contains("copying\n          disk full\n");
  }

  @ParameterizedTest
  @ValueSource(ints = {0x1b, 0x0d, 0x7f, 0x85, 0x9b, 0x2028, 0x202e})
  void shouldEscapeHostileTextInEveryFormat(int character) throws IOException {
    String control = Character.toString(character);
    String text = "a" + control + "[2J";
    Map<String, Object> client =
        Map.of("id", text, "verdict", text, "reason", text, "payload", text, "home", "no");
    serveClient(client);
    for (String format : List.of("table", "json", "yaml")) {
      for (String command : List.of("clients", "explain", "check")) {
        CommandLineFixture asked = new CommandLineFixture();
        asked.run(command, api(), "x", "-o", format);
        assertThat(asked.out.toString()).contains("[2J").doesNotContain(control);
        if (command.equals("clients") && !format.equals("table")) {
          assertThat(new Yaml().<Object>load(asked.out.toString())).isEqualTo(client);
        }
      }
    }
  }

  @Test
  void shouldWatchAsYamlDocuments() {
    assertThat(phial.run("watch", api(), "--count=1", "-o=yaml")).isZero();
    assertThat(phial.out.toString().lines()).startsWith("---", "at: 1");
  }

  @Test
  void shouldWatchAsText() {
    assertThat(phial.run("watch", api(), "--count", "1")).isZero();
    assertThat(phial.out)
        .hasToString(
            "1970-01-01T00:00:00.001Z  client  first  UNKNOWN -> ALIVE  phi 0.00  registered\n");
  }

  @Test
  void shouldFailOnAnswersOfOthers() {
    assertThat(phial.run("clients", "--node", "http://127.0.0.1:1")).isEqualTo(Main.FAILED);
    assertThat(phial.run("members", api() + "v2")).isEqualTo(Main.FAILED);
  }

  @Test
  void shouldWatchOnWhenTheFirstStreamBreaks() {
    server.createContext(
        "/v1/events",
        exchange -> {
          server.removeContext("/v1/events");
          exchange.sendResponseHeaders(200, 0);
          exchange
              .getResponseBody()
              .write(": now 7\n: refused: full\n".getBytes(StandardCharsets.UTF_8));
          exchange.getResponseBody().flush();
          throw new IOException("drops the connection");
        });

    assertThat(phial.run("watch", api(), "--count", "1")).isZero();
    assertThat(phial.err.toString()).contains("refused: full", "reconnected");
    assertThat(asked).contains("/v1/events?since=7");
  }

  @Test
  void shouldWatchAtTheNextNodeWhenOneFreezesInTheMiddleOfAnEvent() {
    List<String> positions = new CopyOnWriteArrayList<>();
    server.createContext(
        "/frozen",
        exchange -> {
          positions.add(String.valueOf(exchange.getRequestHeaders().getFirst("last-event-id")));
          if (positions.size() == 1) {
            String text = ": now 7\n\nid: whole\n\nevent: verdict\nid: torn\n";
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
            exchange.getResponseBody().flush();
          }
        });
    String healthy = "127.0.0.1:" + server.getAddress().getPort();

    assertThat(phial.run("watch", api() + "frozen," + healthy, "--count=1")).isZero();
    assertThat(positions).containsExactly("null", "whole");
    assertThat(phial.errors()).contains("reconnected to http://" + healthy);
    assertThat(asked).containsExactly("/v1/events?since=7");
  }

  @Test
  void shouldRepeatAQueryButNoChangeAtTheNextNode() {
    server.createContext("/mute", HttpExchange::close);
    String both = api() + "mute,127.0.0.1:" + server.getAddress().getPort();

    assertThat(phial.run("mute", both, "shop/", "--for=1h")).isEqualTo(Main.FAILED);
    assertThat(asked).isEmpty();
    assertThat(phial.run("members", both)).isZero();
  }

  @Test
  void shouldAcceptHttpsAndNameAWrongCharacter() {
    assertThat(phial.run("members", "--node=https://127.0.0.1:1")).isEqualTo(Main.FAILED);
    assertThat(phial.run("members", "--node=http://a_b;c")).isEqualTo(Main.MISUSED);
    assertThat(phial.err.toString())
        .contains("https://127.0.0.1:1: cannot connect", "character ';'");
  }

  @Test
  void shouldListTheProblemsOfAllNodes() {
    nodes =
        """
        {"self":"n1","problems":["damaged"],"nodes":[{"id":"n1"},{"id":"n2"}]}
        """;
    summary = "{}";
    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.output()).contains("! damaged", "! cannot list all problems");
    summary =
        """
        {"nodes":[{"id":"n1","problems":["damaged"]},{"id":"n2","problems":["disk full"]}]}
        """;
    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.output()).contains("! damaged\n! n2: disk full\n");
    assertThat(phial.run("members", api(), "-o=json")).isZero();
    assertThat(phial.output()).contains("\"problems\":[\"damaged\",\"n2: disk full\"]");
  }

  @Test
  void shouldSayWhenTheSummaryIsPartial() {
    summary = "{\"nodes\":[],\"partial\":true}";

    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.output()).contains("! the counts of clients may be incomplete");
  }

  @Test
  void shouldNameTheClientsThatKeepRestarting() {
    summary = "{\"nodes\":[],\"restarting\":[\"a\",\"b\"]}";

    assertThat(phial.run("members", api())).isZero();
    assertThat(phial.output()).contains("! these clients keep restarting: a, b\n");
  }

  @ParameterizedTest
  @CsvSource({"shop/, shop%2F", "dev-*, dev-*", "--prefix=shop, shop"})
  void shouldListAGroup(String argument, String prefix) {
    assertThat(phial.run(api(), "-o", "json", "clients", argument)).isZero();
    assertThat(asked).containsExactly("/v1/clients?limit=1000&local=false&prefix=" + prefix);
  }

  @Test
  void shouldKeepItsPrefixesWhenAWatchReconnects() {
    assertThat(phial.run("watch", api(), "a/1", "b", "--count=2")).isZero();
    assertThat(asked).hasSize(2).containsOnly("/v1/events?prefix=a%2F1&prefix=b");
  }

  @Test
  void shouldNameTheOptionWhoseValueTheNodeRefuses() {
    String problem = "{\"detail\":\"interval must be a duration, was 1x\"}";
    server.createContext("/v1/expectations/j", exchange -> send(exchange, 400, problem));

    assertThat(phial.run("expect", "j", "--every", "1x", api())).isEqualTo(Main.MISUSED);
    assertThat(phial.errors()).startsWith("--every must be a duration, was 1x");
  }
}
