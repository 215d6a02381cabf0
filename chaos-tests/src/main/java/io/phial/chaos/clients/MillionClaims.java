package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.job.ImageJvm;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One node watches a million UDP clients. */
@ClaimSuite
@Tag("clients")
@Tag(ClaimSuite.SLOW)
class MillionClaims {
  private static final int MILLION = 1_000_000;

  @Test
  void shouldServeAMillionClients(Claims claims) throws Exception {
    // Leave headroom in clients.max: event loops split the limit evenly, but not the slots.
    List<String> settings =
        List.of(
            "events.print=false",
            "cluster.view=embedded",
            "log.level=warn",
            "clients.max=1100000",
            "clients.registrations-per-second-max=20000");
    // The heap that the sizing guide recommends, under a memory limit of 2 GiB.
    ClusterSpec spec = ImageJvm.cluster(claims.seed(), "-Xms614m", "-Xmx614m");
    try (DemoCluster cluster = new DemoCluster(spec.withNodes(1).withSettings(settings))) {
      cluster.start();
      DemoNode node = cluster.nodes().get(0);
      String options =
          "--clients=%s --interval=30s --starts-per-second=12500 --api=127.0.0.1:%s"
              .formatted(MILLION, node.ports().http());
      Program load = Program.bench(cluster, 3_072, List.of(node.ports().udpEndpoint()), options);
      load.awaitRegistered(MILLION, Duration.ofMinutes(8));
      JsonObject first = load.status();
      claims.note("registered: " + first);
      Thread.sleep(60_000);
      load.checkRunning();
      JsonObject last = load.status();
      assertTrue(last.getBoolean("verdictsKnown"), "the load generator missed some verdicts");
      assertTrue(last.getLong("wrongDead") == 0, "healthy clients were declared DEAD");
      // DEAD takes longer than that minute, but every beat that the node misses shows here.
      // Phi 4 means one false suspicion in 10,000. Delays in the load generator add more.
      double suspicions = last.getDouble("wrongSuspect") - first.getDouble("wrongSuspect");
      double beats = last.getDouble("beats") - first.getDouble("beats");
      claims.atMost(
          "false SUSPECT verdicts per million beats in one minute with 1,000,000 UDP clients",
          500,
          "verdicts",
          1e6 * suspicions / beats);
      claims.atMost(
          "live heap of a node with 1,000,000 UDP clients", 512, "MiB", liveMebibytes(node));
    }
  }

  private static double liveMebibytes(DemoNode node) throws Exception {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<String> command = List.of(jcmd, Long.toString(node.process().pid()), "GC.class_histogram");
    String histogram = Tool.attempt(Program.LIMIT, command).output();
    Matcher total = Pattern.compile("(?m)^Total +\\d+ +(\\d+)").matcher(histogram);
    assertTrue(total.find(), histogram);
    return Long.parseLong(total.group(1)) / (double) (1 << 20);
  }
}
