package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.phial.harness.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints what the example chart's sidecar costs in each minute, as the kubelet counts it. The JVM
 * compiles for its first minutes; {@code -Dphial.kube.minutes=10} shows the cost after that.
 */
@OnKubernetes
class SidecarCostIT {
  private static final List<String> RELEASES = List.of("http", "process", "eject");
  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.install("replicas: 1");
    // Helm writes a chart's dependencies into its directory.
    Tool.run(List.of("cp", "-r", TestCluster.CHART + "/../.", dir.toString()));
    String chart = dir.resolve("examples/web").toString();
    cluster.helm("dependency update --skip-refresh", chart);
    String values =
        cluster.file(
            """
            replicas: 1
            command: [httpd, -f, -p, "8080", -h, /etc]
            phial: {http: 8080/hosts}
            """);
    for (String release : RELEASES) {
      String process = release.equals("process") ? "httpd" : "";
      String settings =
          "image="
              + TestCluster.BUSYBOX
              + ",phial.process="
              + process
              + ",phial.eject="
              + release.equals("eject");
      cluster.helm("upgrade --install -n shop " + release, chart, "-f", values, "--set", settings);
    }
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }

  @Test
  void shouldPrintTheCostOfAnIdleSidecar() throws Exception {
    await("all programs ALIVE", () -> count("ALIVE") == RELEASES.size());
    Map<String, JsonNode> last = new HashMap<>();
    for (String release : RELEASES) {
      await("statistics of " + release, () -> statistics(release).path("cpu").has("time"));
      last.put(release, statistics(release));
    }
    for (int minute = 1; minute <= Integer.getInteger("phial.kube.minutes", 4); minute++) {
      Thread.sleep(60_000);
      for (String release : RELEASES) {
        JsonNode now = statistics(release);
        JsonNode before = last.put(release, now);
        System.out.printf(
            Locale.ROOT,
            "sidecar with %s check, minute %d: working set %.1f MiB (%.1f private), %.1f millicores%n",
            release,
            minute,
            now.requiredAt("/memory/workingSetBytes").asDouble() / (1 << 20),
            now.requiredAt("/memory/rssBytes").asDouble() / (1 << 20),
            1e3
                * (usedNanos(now) - usedNanos(before))
                / Duration.between(time(before), time(now)).toNanos());
      }
    }
    assertThat(cluster.get("-n shop pods").findValuesAsText("restartCount")).containsOnly("0");
    // The preStop hook starts a second JVM, which must fit the same memory limit.
    cluster.helm("uninstall -n shop " + String.join(" ", RELEASES));
    await("all programs LEFT", () -> count("LEFT") == RELEASES.size());
  }

  private int count(String verdict) throws Exception {
    return cluster.api("/v1/clients?prefix=shop/&verdict=" + verdict).path("total").asInt();
  }

  private JsonNode statistics(String release) throws Exception {
    JsonNode pod =
        cluster.get("-n shop pods -l app.kubernetes.io/instance=" + release).at("/items/0");
    String path = "/api/v1/nodes/" + pod.at("/spec/nodeName").asText() + "/proxy/stats/summary";
    for (JsonNode each :
        new ObjectMapper().readTree(cluster.kubectl("get --raw", path)).path("pods")) {
      for (JsonNode container : each.path("containers")) {
        if (each.at("/podRef/uid").equals(pod.at("/metadata/uid"))
            && container.path("name").asText().equals("phial-agent")) {
          return container;
        }
      }
    }
    return MissingNode.getInstance();
  }

  private static long usedNanos(JsonNode statistics) {
    return statistics.requiredAt("/cpu/usageCoreNanoSeconds").asLong();
  }

  private static Instant time(JsonNode statistics) {
    return Instant.parse(statistics.requiredAt("/cpu/time").asText());
  }
}
