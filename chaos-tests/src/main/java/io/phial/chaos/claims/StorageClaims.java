package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.core.replication.ReplicationLane;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the facts and the history of three nodes that run with the launcher's options. */
@ClaimSuite
@Tag("memory")
@Tag(ClaimSuite.CAPACITY)
@Tag(ClaimSuite.SLOW)
final class StorageClaims {
  private static final int JOBS = 20_000;
  private static final int REPORTS = 2_000;
  private static final int CALLERS = 64;
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void shouldHoldManyJobs(Claims claims) throws Exception {
    try (var chat = new RecordingReceiver();
        var cluster = new DemoCluster(spec(claims, chat.setting()))) {
      cluster.start();
      List<DemoNode> nodes = cluster.nodes();
      IntFunction<String> declare = job -> "/v1/expectations/job-" + job + "?interval=24h&grace=1h";
      // Changing the same few jobs warms the nodes up, and leaves the table small.
      putAll(nodes, 5_000, i -> declare.apply(i % 100) + (i / 100 % 50 + 1) + "s");
      double fewMillis = medianChangeMillis(nodes.get(0));
      putAll(nodes, JOBS, declare);
      awaitListed(nodes.get(0), "UNKNOWN", JOBS);
      claims.atMost(
          "time of a change with 20,000 jobs, against 100",
          2,
          "times",
          medianChangeMillis(nodes.get(0)) / fewMillis);

      long startNanos = System.nanoTime();
      putAll(nodes, REPORTS, job -> "/v1/clients/job-" + job + "/beat?exit=0");
      claims.atMost(
          "time to acknowledge results of 2,000 of 20,000 jobs",
          10_000,
          "ms",
          (System.nanoTime() - startNanos) / 1_000_000);
      nodes.forEach(cluster::kill);
      List<RecordingReceiver.Message> beforeKill = chat.messages();
      for (DemoNode node : nodes) {
        node.process().end(LIMIT);
      }
      cluster.restart(nodes);
      Poll.until(LIMIT, () -> listed(nodes.get(0), "ALIVE") == REPORTS);
      claims.none(
          "of 2,000 results, lost when all nodes are killed",
          "runs",
          REPORTS - rows(nodes.get(0), "kind=run").size());
      claims.none("false alerts while taking 20,000 jobs", "alerts", beforeKill);

      // The silence of the receiver counts only if it would have heard of a failure.
      putAll(nodes, 1, job -> "/v1/clients/job-0/beat?exit=1");
      assertTrue(Poll.until(LIMIT, () -> !chat.about("job-0").isEmpty()));
      claims.none(
          "false alerts about 20,000 jobs after all nodes were killed",
          "alerts",
          chat.about("job-").stream().filter(it -> !it.body().contains("job-0")).toList());
    }
  }

  @Test
  void shouldKeepAFloodOfDeaths(Claims claims) throws Exception {
    int clients = 100_000;
    try (var cluster = new DemoCluster(spec(claims))) {
      cluster.start();
      DemoNode away = cluster.nodes().get(2);
      cluster.leave(away);
      List<DemoNode> staying = cluster.nodes().subList(0, 2);
      var ports = staying.stream().map(node -> node.ports().udpEndpoint()).toList();
      String options = "--protocol=udp --interval=10s --starts-per-second=3000 --clients=";
      try (LoggedProcess fleet = LoggedProcess.bench(cluster, 512, ports, options + clients)) {
        fleet.awaitRegistered(clients, LIMIT);
        awaitListed(staying.get(0), "ALIVE", clients);
        fleet.process().kill();
      }
      awaitListed(staying.get(0), "DEAD", clients);
      cluster.restart(away);
      long missing = 0;
      List<List<JsonNode>> histories = new ArrayList<>();
      for (DemoNode node : cluster.nodes()) {
        Poll.until(LIMIT, () -> countDead(rows(node, "kind=client")) == clients);
        histories.add(rows(node, "kind=client"));
        missing += clients - countDead(histories.get(histories.size() - 1));
      }
      claims.none("of 100,000 deaths at once, missing from a node's history", "verdicts", missing);
      claims.exactly(
          "different histories after one node was away",
          1,
          "",
          histories.stream().distinct().count());
    }
  }

  @Test
  void shouldAnswerFromALongHistory(Claims claims, @TempDir Path data) throws Exception {
    List<String> settings = List.of("node.data-dir=" + data, "history.megabytes-max=4000");
    ClusterSpec spec = ImageJvmOptions.cluster(claims.seed()).withNodes(1).withSettings(settings);
    try (var cluster = new DemoCluster(spec)) {
      cluster.start();
      DemoNode node = cluster.nodes().get(0);
      cluster.leave(node);
      node.process().end(LIMIT);
      fillHistory(data.resolve("phial.db"));
      cluster.restart(node);
      long fromMillis = System.currentTimeMillis() - Duration.ofDays(90).toMillis();
      Map<String, String> questions = new LinkedHashMap<>();
      questions.put("one job's runs", "/v1/history?subject=job-");
      questions.put("100 clients' history", "/v1/history?prefix=group-");
      questions.put(
          "100 clients' availability over 90 days",
          "/v1/availability?from=" + fromMillis + "&prefix=group-");
      for (Map.Entry<String, String> question : questions.entrySet()) {
        // Each asks about other rows, so that none is answered from SQLite's cache.
        DoubleStream.Builder millis = DoubleStream.builder();
        for (int i = 100; i < 121; i++) {
          long startNanos = System.nanoTime();
          JsonNode answer = JSON.readTree(send(node, "GET", question.getValue() + i).body());
          millis.add((System.nanoTime() - startNanos) / 1e6);
          assertEquals(100, answer.path("entries").size() + answer.path("clients").size());
        }
        String claim = "reading " + question.getKey() + " among 5,000,000 rows";
        claims.atMost(claim, 200, "ms", Claims.median(millis.build()));
      }
    }
  }

  /** Over 80 days, 20,000 jobs run 100 times, and 1,000 groups of 100 get 30 verdicts each. */
  private static void fillHistory(Path database) throws SQLException {
    String insert =
        """
        WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i + 1 < ?1)
        INSERT INTO history SELECT ?2, i + 1, ?3, i, 0, ?4 + i * (80 * 86400000 / ?1), 'n1',
          iif(?3, 'client', 'run'),
          iif(?3, 'group-' || (i % 1000) || '/' || (i / 1000 % 100), 'job-' || (i % 20000)),
          iif(?3, iif(i / 100000 % 2, 'ALIVE', 'DEAD'), 'succeeded'),
          iif(?3, '{"reason":"silent for 9s at a 1s interval"}', '{"durationMs":9,"exitCode":0}'), ''
        FROM n\
        """;
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement pragma = connection.createStatement();
        PreparedStatement rows = connection.prepareStatement(insert)) {
      pragma.execute("PRAGMA cache_size = -1000000");
      for (ReplicationLane lane : List.of(ReplicationLane.HISTORY, ReplicationLane.VERDICTS)) {
        rows.setInt(1, lane == ReplicationLane.VERDICTS ? 3_000_000 : 2_000_000);
        rows.setLong(2, lane.stream(1));
        rows.setBoolean(3, lane == ReplicationLane.VERDICTS);
        rows.setLong(4, System.currentTimeMillis() - Duration.ofDays(81).toMillis());
        rows.executeUpdate();
      }
    }
  }

  private static long countDead(List<JsonNode> rows) {
    return rows.stream()
        .filter(row -> row.path("state").asText().equals("DEAD"))
        .map(row -> row.path("subject"))
        .distinct()
        .count();
  }

  private static ClusterSpec spec(Claims claims, String... settings) throws IOException {
    Stream<String> common = Stream.of("events.print=false", "node.data-dir={data}");
    return ImageJvmOptions.cluster(claims.seed())
        .withSettings(Stream.concat(common, Stream.of(settings)).toList());
  }

  private static void awaitListed(DemoNode node, String verdict, int clients)
      throws InterruptedException {
    if (!Poll.until(LIMIT, () -> listed(node, verdict) == clients)) {
      assertEquals(clients, listed(node, verdict), verdict + " clients; -1 is no whole answer");
    }
  }

  private static long listed(DemoNode node, String verdict) throws InterruptedException {
    return node.api().count(verdict).orElse(-1);
  }

  private double medianChangeMillis(DemoNode node) throws Exception {
    List<Double> millis = new ArrayList<>();
    for (int i = 1; i <= 200; i++) {
      long startNanos = System.nanoTime();
      put(node, "/v1/expectations/job-1?interval=24h&grace=" + (60 + i) + "m");
      millis.add((System.nanoTime() - startNanos) / 1e6);
    }
    return Claims.median(millis.stream().mapToDouble(Double::doubleValue));
  }

  private void putAll(List<DemoNode> nodes, int count, IntFunction<String> path) throws Exception {
    List<Callable<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int number = i;
      calls.add(() -> put(nodes.get(number % nodes.size()), path.apply(number)));
    }
    ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
    try {
      for (Future<Boolean> call : callers.invokeAll(calls)) {
        call.get();
      }
    } finally {
      callers.shutdownNow();
    }
  }

  /** Tries again after a 503, as any caller must. That time counts. */
  private boolean put(DemoNode node, String path) throws InterruptedException {
    assertTrue(Poll.until(LIMIT, () -> send(node, "PUT", path).statusCode() == 200), path);
    return true;
  }

  private List<JsonNode> rows(DemoNode node, String filter) throws InterruptedException {
    List<JsonNode> rows = new ArrayList<>();
    String after = "";
    try {
      do {
        var answer = send(node, "GET", "/v1/history?limit=1000&" + filter + after);
        assertEquals(200, answer.statusCode(), answer.body());
        JsonNode page = JSON.readTree(answer.body());
        page.path("entries").forEach(rows::add);
        after = page.hasNonNull("next") ? "&after=" + page.get("next").asText() : "";
      } while (!after.isEmpty());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return rows;
  }

  private HttpResponse<String> send(DemoNode node, String method, String path)
      throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(node.ports().url() + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(LIMIT)
            .build();
    try {
      HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertTrue(answer.statusCode() == 200 || answer.statusCode() == 503, answer.body());
      return answer;
    } catch (IOException e) {
      throw new AssertionError(path, e);
    }
  }
}
