package io.phial.chaos.outage;

import io.phial.chaos.bench.BenchLauncher;
import io.phial.chaos.job.Sheet;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.ChildProcess;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Kills two of three nodes, so that all clients fail over to a node without a majority. Then
 * restarts both and kills one again.
 */
final class LastNode {
  private static final int CLIENTS = 200;
  private static final int VICTIMS = 20;
  private static final String PREFIX = "last-";

  /** Time to wait for late verdicts. */
  private static final long AFTER_MILLIS = 10_000;

  private final long seed;
  private final Listed listed = new Listed();

  LastNode(long seed) {
    this.seed = seed;
  }

  void measure(Sheet sheet) throws Exception {
    try (DemoCluster cluster = new DemoCluster(ClusterSpec.defaults().withSeed(seed))) {
      cluster.start();
      ChildProcess bench = BenchLauncher.start(cluster, cluster.nodes(), clients(), line -> {});
      DemoNode last = cluster.nodes().get(0);
      long missing = listed.missing(last, PREFIX, "ALIVE", CLIENTS);
      long position = cluster.verdicts().position();
      List<DemoNode> lost = cluster.nodes().subList(1, 3);
      long killed = System.nanoTime();
      lost.forEach(cluster::kill);
      missing += listed.missing(last, PREFIX, "ALIVE", CLIENTS);
      sheet.note("all clients ALIVE after " + seconds(killed) + " s");
      bench.tell("abandon " + (CLIENTS - VICTIMS) + " " + CLIENTS);
      missing += listed.missing(last, PREFIX, "DEAD", VICTIMS);
      sheet.note("stopped clients detected after " + seconds(killed) + " s");
      sheet.put(OutageClaims.LAST_UNJUDGED, missing);
      cluster.restart(lost);
      listed.missing(last, PREFIX, "ALIVE", CLIENTS - VICTIMS);
      Thread.sleep(AFTER_MILLIS);
      sheet.put(
          OutageClaims.LAST_FALSE,
          cluster.verdicts().since(position).stream()
              .filter(s -> s.event().to().equals("DEAD") && lives(s.event().id()))
              .peek(s -> sheet.note("false: " + s))
              .count());
      long unlisted = 0;
      for (DemoNode node : cluster.nodes()) {
        unlisted += listed.missing(node, PREFIX, "DEAD", VICTIMS);
      }
      sheet.put(OutageClaims.LAST_UNLISTED, unlisted);
      new LostConnections(cluster).measure(sheet);
    }
  }

  private static long seconds(long sinceNanos) {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - sinceNanos);
  }

  private static List<String> clients() {
    String count = Integer.toString(CLIENTS);
    return List.of(
        "--clients", count, "--interval", "1s", "--duration", "1h", "--id-prefix", PREFIX);
  }

  private static boolean lives(String id) {
    return id.startsWith(PREFIX)
        && Integer.parseInt(id.substring(PREFIX.length())) < CLIENTS - VICTIMS;
  }
}
