package io.phial.chaos.outage;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.demo.ClientRow;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Times the DEAD verdicts of scheduled jobs that miss their run. Each job beats twice, so a node
 * that restores the older beat is early, and one that restarts the clock is late.
 */
final class MissedJobs {
  private static final Claim PLAIN = late("");
  private static final Claim OWNER_KILLED = late(", when its owner is killed");
  private static final Claim RESTARTED = late(", when all nodes are killed and restarted");
  private static final Claim EARLY =
      new Claim(
          OutageClaims.AREA,
          "scheduled jobs declared DEAD before interval plus grace",
          Bound.exactly(0),
          "jobs");
  static final List<Claim> CLAIMS = List.of(PLAIN, OWNER_KILLED, RESTARTED, EARLY);

  private static final int JOBS = 20;
  private static final int GRACE_SECONDS = 3;
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final DemoCluster cluster;
  private final Sheet sheet;
  private int early;

  private MissedJobs(DemoCluster cluster, Sheet sheet) {
    this.cluster = cluster;
    this.sheet = sheet;
  }

  private static Claim late(String when) {
    return new Claim(
        OutageClaims.AREA,
        "delay of DEAD for a scheduled job after interval plus grace" + when,
        Bound.atMost(1_000),
        "ms");
  }

  static void measure(long seed, Sheet sheet) throws IOException, InterruptedException {
    Path data = Files.createTempDirectory("phial-data-");
    ClusterSpec spec =
        ClusterSpec.defaults()
            .withSeed(seed)
            .withSettings(List.of("node.data-dir=" + data.resolve("{node}")));
    try (DemoCluster cluster = new DemoCluster(spec)) {
      for (int node = 1; node <= spec.nodes(); node++) {
        Files.createDirectory(data.resolve("n" + node));
      }
      cluster.start();
      new MissedJobs(cluster, sheet).play();
    } finally {
      WholeRestart.delete(data);
    }
  }

  private void play() throws IOException, InterruptedException {
    awaitDeaths(PLAIN, schedule("plain-", 15));

    Map<String, Long> deadlines = schedule("restarted-", 45);
    long killed = System.currentTimeMillis();
    cluster.nodes().forEach(cluster::kill);
    for (DemoNode node : cluster.nodes()) {
      if (!node.process().awaitExit(LIMIT)) {
        throw new DemoException(node + " did not exit");
      }
    }
    cluster.restart(cluster.nodes());
    sheet.note("all nodes were back after " + (System.currentTimeMillis() - killed) + " ms");
    awaitDeaths(RESTARTED, deadlines);

    deadlines = schedule("moved-", 15);
    ClientRow job =
        cluster
            .nodes()
            .get(0)
            .api()
            .client("moved-0")
            .orElseThrow(() -> new DemoException("the API does not know moved-0"));
    cluster.kill(cluster.node(job.home()));
    awaitDeaths(OWNER_KILLED, deadlines);
    sheet.put(EARLY, early);
  }

  /** Returns the jobs' wall-clock deadlines by id, one second after their last beat. */
  private Map<String, Long> schedule(String prefix, int intervalSeconds)
      throws IOException, InterruptedException {
    Map<String, Long> deadlines = new TreeMap<>();
    String query = "/beat?interval=" + intervalSeconds + "s&grace=" + GRACE_SECONDS + "s";
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < JOBS; i++) {
        DemoNode node = cluster.nodes().get(i % cluster.nodes().size());
        URI beat = URI.create(node.ports().url() + "/v1/clients/" + prefix + i + query);
        HttpRequest put =
            HttpRequest.newBuilder(beat).timeout(LIMIT).PUT(BodyPublishers.noBody()).build();
        deadlines.put(
            prefix + i, System.currentTimeMillis() + (intervalSeconds + GRACE_SECONDS) * 1_000L);
        int status = http.send(put, BodyHandlers.discarding()).statusCode();
        if (status >= 400) {
          throw new DemoException("PUT " + beat + " returned status " + status);
        }
      }
      Thread.sleep(1_000);
    }
    return deadlines;
  }

  private void awaitDeaths(Claim claim, Map<String, Long> deadlines) throws InterruptedException {
    long latest = 0;
    for (Map.Entry<String, Long> job : deadlines.entrySet()) {
      String id = job.getKey();
      Optional<Sighting> found =
          cluster
              .verdicts()
              .await(s -> s.event().id().equals(id) && s.event().to().equals("DEAD"), LIMIT);
      if (found.isEmpty()) {
        throw new DemoException(
            id + " was not declared DEAD: " + cluster.nodesUp().get(0).api().client(id));
      }
      Sighting death = found.get();
      long delay = death.readMillis() - job.getValue();
      boolean isEarly = death.event().atMillis() < job.getValue();
      if (isEarly || !claim.bound().holds((double) delay)) {
        sheet.note(
            "due at "
                + job.getValue()
                + ", but "
                + death
                + "; logs in "
                + cluster.keepLogs().orElseThrow());
      }
      early += isEarly ? 1 : 0;
      latest = Math.max(latest, delay);
    }
    sheet.put(claim, latest);
  }
}
