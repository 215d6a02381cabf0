package io.phial.chaos.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Claims about nodes with Hazelcast, each in its own network namespace. */
@ClaimSuite
@Tag("membership")
@Tag(ClaimSuite.SLOW)
class HazelcastClaims {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String WRONG_KEY = "compare gossip.keys";

  @Test
  void hungAndKilledNode(Claims claims, @TempDir Path logs) throws Exception {
    try (NetCluster cluster = new NetCluster(3, logs)) {
      claims.timeline(cluster::events);
      cluster.start(3, NetCluster.HAZELCAST + NetCluster.SMALL);
      Thread.sleep(2_000); // the detectors collect their first samples
      String text = " declared DEAD by both survivors, with Hazelcast";
      long hung = cluster.millisUntil(cluster.others("n3"), "n3", "DEAD", cluster.pause("n3"));
      claims.atMost("hung node (SIGSTOP)" + text, 6_000, "ms", hung);
      cluster.heal();
      long killed = cluster.millisUntil(cluster.others("n2"), "n2", "DEAD", cluster.kill("n2"));
      claims.atMost("killed node" + text, 500, "ms", killed);
    }
  }

  /** Two healthy nodes must be unaffected, and both sides must report the problem. */
  @Test
  void misconfiguredNodes(Claims claims, @TempDir Path logs) throws Exception {
    try (NetCluster cluster = new NetCluster(4, logs)) {
      claims.timeline(cluster::events);
      cluster.start(2, NetCluster.HAZELCAST);
      assertTrue(
          Poll.until(LIMIT, () -> cluster.ask("n1", "/v1/view").path("nodes").size() >= 2),
          "the healthy nodes share no view");
      startClients(cluster, "living-", 100);
      claims.note(
          "without misconfigured nodes: DEAD after " + killClient(cluster, "before-") + " ms");
      long epoch = epoch(cluster);
      cluster.faults().begin("network", "a node with the wrong key and a second n2 start");
      cluster.startNode("n3", "n3", 2, NetCluster.HAZELCAST);
      ChildProcess duplicate = cluster.startNode("n4", "n2", 1, NetCluster.HAZELCAST);
      Thread.sleep(30_000); // longer than a node looks for peers for the shared store
      claims.atMost(
          "killed client declared DEAD on both healthy nodes after two misconfigured nodes start",
          5_000,
          "ms",
          killClient(cluster, "beside-"));
      claims.none(
          "view changes caused by a node with the wrong key and a node with a duplicate id",
          "changes",
          epoch(cluster) - epoch);
      claims.none(
          "nodes that do not name the setting to check after a key mismatch or duplicate id",
          "nodes",
          silentNodes(cluster, duplicate));
    }
  }

  private static long epoch(NetCluster cluster) throws InterruptedException {
    return cluster.ask("n1", "/v1/view").required("epoch").asLong();
  }

  private static ChildProcess startClients(NetCluster cluster, String prefix, int count)
      throws Exception {
    ChildProcess bench =
        cluster.startBench("n1", new BenchClients(prefix, count, 0).args("tcp", "500ms"));
    assertTrue(Poll.until(LIMIT, () -> cluster.alive("n1", prefix) >= count), prefix + "* ALIVE");
    return bench;
  }

  /** Returns the time until the DEAD verdict has arrived at both nodes, not its timestamp. */
  private static long killClient(NetCluster cluster, String prefix) throws Exception {
    ChildProcess client = startClients(cluster, prefix, 1);
    cluster.faults().begin(prefix + 0, "SIGKILL");
    long at = client.kill();
    Predicate<VerdictEvent> dead = e -> e.id().startsWith(prefix) && e.to().equals("DEAD");
    int nodes = cluster.verdicts().awaitOnEach(cluster.ids(), dead, LIMIT).size();
    assertEquals(2, nodes, "nodes at which the killed client is DEAD");
    return System.currentTimeMillis() - at;
  }

  /** Healthy nodes must report both problems. Each misconfigured node must report its own. */
  private static int silentNodes(NetCluster cluster, ChildProcess duplicate) throws Exception {
    int silent = 0;
    for (String id : cluster.ids()) {
      String problems = cluster.ask(id, "/v1/nodes").path("problems").toString();
      boolean namesBoth =
          Stream.of(problems, Files.readString(cluster.log(id)))
              .allMatch(text -> text.contains(WRONG_KEY) && text.contains("node.id n2"));
      silent += namesBoth ? 0 : 1;
    }
    boolean ended = duplicate.awaitExit(Duration.ofMinutes(1));
    silent +=
        ended && Files.readString(cluster.log("n4")).contains("node.id n2 is used by") ? 0 : 1;
    return silent + (Files.readString(cluster.log("n3")).contains(WRONG_KEY) ? 0 : 1);
  }
}
