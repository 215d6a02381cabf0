package io.phial.chaos.benchmark.cost;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three nodes with data directories and no clients. Other traffic on loopback counts too. */
@ClaimSuite
@Tag("cost")
@Tag(ClaimSuite.CAPACITY)
final class IdleClaims {
  private static final Path INTERFACES = Path.of("/proc/net/dev");

  @Test
  void shouldCostLittleWithoutClients(Claims claims) throws Exception {
    assumeTrue(Files.exists(INTERFACES), "this machine has no /proc");
    Duration window = Duration.ofSeconds(claims.isQuick() ? 20 : 60);
    var spec = ImageJvmOptions.cluster(claims.seed()).withSettings(List.of("node.data-dir={data}"));
    try (var cluster = new DemoCluster(spec)) {
      cluster.start();
      Thread.sleep(claims.isQuick() ? 40_000 : 180_000);
      long before = loopbackBytes();
      List<Double> shares =
          Benchmark.idleShares(cluster.nodes().stream().map(DemoNode::process).toList(), window);
      double bytes = (double) (loopbackBytes() - before) / shares.size();
      claims.atMost(
          "an idle node's share of a core, without JIT compilation",
          3,
          "%",
          100 * Collections.max(shares));
      // Hazelcast alone sends 1.4 kB/s with frequent heartbeats; see docs/performance.md.
      claims.atMost("an idle node's traffic", 2_500, "B/s", bytes / window.toSeconds());
    }
  }

  private static long loopbackBytes() throws IOException {
    return Long.parseLong(
        Files.readString(INTERFACES).replaceFirst("(?s).*\\slo: *(\\d+).*", "$1"));
  }
}
