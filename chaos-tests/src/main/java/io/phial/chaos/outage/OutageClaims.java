package io.phial.chaos.outage;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.ImageJvm;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills all three nodes of a cluster, and restarts them. */
@ClaimSuite
@Tag("outage")
class OutageClaims {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 200;

  private static final String WHEN = " after all nodes are killed";
  private static final int JOBS = 20;
  private static final int GRACE_SECONDS = 3;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @SuppressWarnings("NullAway.Init") // Each test starts it.
  private DemoCluster cluster;

  private void start(Claims claims, String... settings) throws Exception {
    cluster = new DemoCluster(ImageJvm.cluster(claims.seed()).withSettings(List.of(settings)));
    claims.timeline(cluster::events);
    cluster.start();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** LEFT and DEAD clients must keep their verdict. Other clients are UNKNOWN until they beat. */
  @Test
  void wholeRestart(Claims claims) throws Exception {
    start(claims, "node.data-dir={data}", "cluster.checkpoint=1s");
    DemoNode first = cluster.node("n1");
    BenchClients quick = new BenchClients("quick-", 40, 20);
    ChildProcess quickBench = startUdp(quick, "500ms");
    // These clients die with the nodes. Their grace period outlasts the restart.
    ChildProcess slowBench = startUdp(new BenchClients("slow-", 200, 0), "30s");
    for (int i = 0; i < 20; i++) {
      send(first, "PUT", "/leaving-" + i + "/beat?interval=30s");
    }
    awaitCount(first, "ALIVE", 40 + 200 + 20);
    for (int i = 0; i < 20; i++) {
      send(first, "DELETE", "/leaving-" + i + "/beat");
    }
    quick.crashVictims(quickBench);
    awaitCount(first, "DEAD", quick.victims());
    Map<String, Long> deadlines = schedule("job-", 30); // takes two checkpoints

    Map<String, String> expected = verdicts(first);
    assertFalse(expected.isEmpty(), "n1 lists no clients");
    expected.keySet().removeAll(deadlines.keySet());
    expected.replaceAll((id, verdict) -> expectedAfterRestart(id, quick));
    long position = cluster.verdicts().position();
    killAll();
    slowBench.kill();
    restartAll();
    // Nodes restore the records once the new view exists. Healthy clients are ALIVE one beat later.
    long startNanos = System.nanoTime();
    Map<String, String> after;
    do {
      Thread.sleep(POLL_MILLIS);
      after = verdicts(first);
    } while (!after.entrySet().containsAll(expected.entrySet())
        && System.nanoTime() - startNanos < LIMIT.toNanos() / 4);
    expected.entrySet().removeAll(after.entrySet());
    claims.none("clients forgotten or misjudged" + WHEN, "clients", List.copyOf(expected.keySet()));
    awaitDeaths(claims, deadlines);
    claims.none("false DEADs" + WHEN, "verdicts", falseDead(position, quick));
  }

  private void awaitDeaths(Claims claims, Map<String, Long> deadlines) throws Exception {
    long latest = 0;
    for (Map.Entry<String, Long> job : deadlines.entrySet()) {
      Predicate<Sighting> dead =
          s -> s.event().id().equals(job.getKey()) && s.event().to().equals("DEAD");
      Optional<Sighting> death = cluster.verdicts().await(dead, LIMIT);
      assertTrue(death.isPresent(), job.getKey() + " was not declared DEAD");
      assertTrue(death.get().event().atMillis() >= job.getValue(), "too early: " + death.get());
      latest = Math.max(latest, death.get().readMillis() - job.getValue());
    }
    claims.atMost("delay of DEAD for an overdue job" + WHEN, 1_000, "ms", latest);
  }

  private static String expectedAfterRestart(String id, BenchClients quick) {
    if (id.startsWith(quick.prefix())) {
      return quick.isVictim(id) ? "DEAD" : "ALIVE";
    }
    return id.startsWith("leaving-") ? "LEFT" : "UNKNOWN";
  }

  /**
   * Returns the jobs' wall-clock deadlines by id. Each job runs twice, so a node that restores the
   * older run is early, and one that restarts the clock is late.
   */
  private Map<String, Long> schedule(String prefix, int intervalSeconds) throws Exception {
    Map<String, Long> deadlines = new TreeMap<>();
    String query = "/beat?interval=" + intervalSeconds + "s&grace=" + GRACE_SECONDS + "s&exit=0";
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < JOBS; i++) {
        long due = System.currentTimeMillis() + (intervalSeconds + GRACE_SECONDS) * 1_000L;
        deadlines.put(prefix + i, due);
        send(cluster.nodes().get(i % 3), "PUT", "/" + prefix + i + query);
      }
      Thread.sleep(1_000);
    }
    return deadlines;
  }

  private void killAll() {
    cluster.nodes().forEach(cluster::kill);
  }

  private void restartAll() throws Exception {
    for (DemoNode node : cluster.nodes()) {
      node.process().end(LIMIT);
    }
    cluster.restart(cluster.nodes());
  }

  private ChildProcess startUdp(BenchClients clients, String interval) throws IOException {
    return BenchLauncher.start(cluster, cluster.nodes(), clients.args("udp", interval), line -> {});
  }

  private long falseDead(long position, BenchClients clients) {
    return cluster.verdicts().since(position).stream()
        .filter(s -> s.event().to().equals("DEAD") && clients.isSurvivor(s.event().id()))
        .count();
  }

  private static void awaitCount(DemoNode node, String verdict, int count) throws Exception {
    boolean reached = Poll.until(LIMIT, () -> node.api().count(verdict).orElse(0) == count);
    assertTrue(reached, node + " does not list " + count + " clients as " + verdict);
  }

  private static Map<String, String> verdicts(DemoNode node) throws InterruptedException {
    Map<String, String> verdicts = new HashMap<>();
    node.api().clients("", 1_000).orElse(List.of()).forEach(c -> verdicts.put(c.id(), c.verdict()));
    return verdicts;
  }

  private void send(DemoNode node, String method, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create(node.ports().url() + "/v1/clients" + path);
    var request =
        HttpRequest.newBuilder(uri).timeout(LIMIT).method(method, BodyPublishers.noBody());
    HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
    if (response.statusCode() >= 400) {
      throw new IOException(method + " " + uri + " returned status " + response.statusCode());
    }
  }
}
