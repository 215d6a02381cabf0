package io.phial.chaos.outage;

import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.Sheet;
import io.phial.demo.ClientRow;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Kills and restarts all three nodes, which have data directories. LEFT and DEAD clients must keep
 * their verdict. Other clients are UNKNOWN until they beat.
 */
final class WholeRestart {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 200;
  private static final long CHECKPOINT_SECONDS = 1;
  private static final int ROWS_MAX = 1_000;

  /** These clients beat twice a second. Half are killed before the nodes. */
  private static final String QUICK = "quick-";

  private static final int QUICK_CLIENTS = 40;

  /**
   * These clients beat every 30 s and die with the nodes. Their grace period outlasts the restart.
   */
  private static final String SLOW = "slow-";

  private static final int SLOW_CLIENTS = 200;
  private static final String LEAVING = "leaving-";
  private static final int LEAVING_CLIENTS = 20;

  private final long seed;
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(3))
          .build();

  WholeRestart(long seed) {
    this.seed = seed;
  }

  void measure(Sheet sheet) throws Exception {
    Path data = Files.createTempDirectory("phial-data-");
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withNodes(3)
            .withSeed(seed)
            .withSettings(
                List.of(
                    "node.data-dir=" + data.resolve("{node}"),
                    "cluster.checkpoint=" + CHECKPOINT_SECONDS + "s"));
    try (DemoCluster cluster = new DemoCluster(spec)) {
      for (int node = 1; node <= 3; node++) {
        Files.createDirectory(data.resolve("n" + node));
      }
      cluster.start();
      measure(sheet, cluster);
    } finally {
      delete(data);
    }
  }

  private void measure(Sheet sheet, DemoCluster cluster) throws Exception {
    DemoNode first = cluster.nodes().get(0);
    ChildProcess quick =
        BenchLauncher.start(cluster, cluster.nodes(), clients(QUICK, QUICK_CLIENTS, 500), l -> {});
    ChildProcess slow =
        BenchLauncher.start(cluster, cluster.nodes(), clients(SLOW, SLOW_CLIENTS, 30_000), l -> {});
    for (int i = 0; i < LEAVING_CLIENTS; i++) {
      say(first, "PUT", LEAVING + i);
    }
    int alive = QUICK_CLIENTS + SLOW_CLIENTS + LEAVING_CLIENTS;
    await("all clients ALIVE", () -> first.api().count("ALIVE").orElse(0) == alive);
    for (int i = 0; i < LEAVING_CLIENTS; i++) {
      say(first, "DELETE", LEAVING + i);
    }
    quick.tell("abandon " + QUICK_CLIENTS / 2 + " " + QUICK_CLIENTS);
    await("stopped clients DEAD", () -> first.api().count("DEAD").orElse(0) == QUICK_CLIENTS / 2);
    Thread.sleep(2_000 * CHECKPOINT_SECONDS);

    Map<String, String> before = verdicts(first);
    long position = cluster.verdicts().position();
    cluster.nodes().forEach(cluster::kill);
    slow.kill();
    long killed = System.nanoTime();
    await(
        "all nodes ended",
        () -> cluster.nodes().stream().noneMatch(node -> node.process().isRunning()));
    cluster.restart(cluster.nodes());
    sheet.note("all nodes were back after " + (System.nanoTime() - killed) / 1_000_000 + " ms");
    compare(sheet, first, before);
    sheet.put(
        OutageClaims.RESTART_FALSE,
        cluster.verdicts().since(position).stream()
            .filter(s -> s.event().to().equals("DEAD") && lives(s.event().id()))
            .peek(s -> sheet.note("false: " + s))
            .count());
  }

  // Nodes restore the records once the new view exists. Healthy clients are ALIVE one beat later.
  private void compare(Sheet sheet, DemoNode node, Map<String, String> before) throws Exception {
    long begun = System.nanoTime();
    long forgotten;
    long confused;
    do {
      Thread.sleep(POLL_MILLIS);
      Map<String, String> after = verdicts(node);
      forgotten = before.keySet().stream().filter(id -> !after.containsKey(id)).count();
      confused =
          before.keySet().stream()
              .filter(after::containsKey)
              .filter(id -> !after.get(id).equals(expected(id)))
              .count();
    } while (forgotten + confused > 0 && System.nanoTime() - begun < LIMIT.toNanos() / 4);
    sheet.note("clients before: " + before.size());
    sheet.put(OutageClaims.RESTART_FORGOTTEN, forgotten);
    sheet.put(OutageClaims.RESTART_CONFUSED, confused);
  }

  private static boolean lives(String id) {
    return id.startsWith(QUICK)
        && Integer.parseInt(id.substring(QUICK.length())) < QUICK_CLIENTS / 2;
  }

  private static String expected(String id) {
    if (id.startsWith(LEAVING)) {
      return "LEFT";
    }
    return id.startsWith(SLOW) ? "UNKNOWN" : lives(id) ? "ALIVE" : "DEAD";
  }

  private static List<String> clients(String prefix, int count, int intervalMillis) {
    return List.of(
        "--clients",
        Integer.toString(count),
        "--interval",
        intervalMillis + "ms",
        "--duration",
        "1h",
        "--id-prefix",
        prefix);
  }

  private static Map<String, String> verdicts(DemoNode node) throws InterruptedException {
    Map<String, String> verdicts = new HashMap<>();
    node.api()
        .clients("", ROWS_MAX)
        .orElse(List.of())
        .forEach((ClientRow row) -> verdicts.put(row.id(), row.verdict()));
    return verdicts;
  }

  private void say(DemoNode node, String method, String id)
      throws IOException, InterruptedException {
    URI beat =
        URI.create(
            node.ports().url()
                + "/v1/clients/"
                + id
                + "/beat"
                + (method.equals("PUT") ? "?interval=30s" : ""));
    HttpRequest request =
        HttpRequest.newBuilder(beat).method(method, BodyPublishers.noBody()).build();
    int status = http.send(request, BodyHandlers.discarding()).statusCode();
    if (status >= 400) {
      throw new DemoException(method + " of a beat returned status " + status);
    }
  }

  private static void await(String what, Callable<Boolean> holds) throws Exception {
    long begun = System.nanoTime();
    while (!holds.call()) {
      if (System.nanoTime() - begun > LIMIT.toNanos()) {
        throw new DemoException("condition not met within " + LIMIT.toSeconds() + " s: " + what);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  static void delete(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
