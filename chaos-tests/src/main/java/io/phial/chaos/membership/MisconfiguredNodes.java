package io.phial.chaos.membership;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.core.wire.KeyRing;
import io.phial.demo.DemoException;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.NetLab;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Starts a node with the wrong gossip key and a node with a duplicate id next to two healthy nodes.
 * The cluster must be unaffected, and both sides must report the problem.
 */
final class MisconfiguredNodes {
  static final Claim VIEWS =
      claim(
          "view changes caused by a node with the wrong key and a node with a duplicate id",
          Bound.exactly(0),
          "changes");
  static final Claim DEAD =
      claim(
          "killed client declared DEAD on both healthy nodes after two misconfigured"
              + " nodes start",
          Bound.atMost(5_000),
          "ms");
  static final Claim UNNAMED =
      claim(
          "nodes that do not name the setting to check after a key mismatch or duplicate id",
          Bound.exactly(0),
          "nodes");

  private static final List<Claim> ALL = List.of(VIEWS, DEAD, UNNAMED);
  private static final int HEALTHY = 2;
  private static final Duration UP_LIMIT = Duration.ofSeconds(90);
  private static final Duration VERDICT_LIMIT = Duration.ofSeconds(30);
  private static final Duration NAMED_LIMIT = Duration.ofSeconds(60);

  /** Longer than a node spends looking for peers for the shared store. */
  private static final long BESIDE_MILLIS = 30_000;

  private final Ledger ledger;

  MisconfiguredNodes(Ledger ledger) {
    this.ledger = ledger;
  }

  static List<Claim> announced() {
    return ALL;
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim("membership", text, bound, unit);
  }

  /**
   * Runs the scenario.
   *
   * @throws InterruptedException when the area's time is over
   */
  void play() throws InterruptedException {
    if (!ledger.wants(ALL)) {
      return;
    }
    long startNanos = System.nanoTime();
    Optional<String> obstacle = NetLab.obstacle();
    List<Claim> owed = new ArrayList<>(ALL);
    String reason = obstacle.orElse("the scenario produced no measurement");
    if (obstacle.isEmpty()) {
      try (NetCluster cluster = NetCluster.start(HEALTHY, 2, true, List.of())) {
        measure(cluster, startNanos, owed);
      } catch (IOException | DemoException e) {
        reason = AreaRun.sentence(e);
      }
    }
    for (Claim claim : owed) {
      ledger.unmeasured(claim, reason, Duration.ofNanos(System.nanoTime() - startNanos));
    }
  }

  private void measure(NetCluster cluster, long startNanos, List<Claim> owed)
      throws IOException, InterruptedException {
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    awaitView(cluster);
    ChildProcess living = client(cluster, "n1", "living-", 100);
    ledger.note("  without misconfigured nodes: DEAD after " + dead(cluster, "before-") + " ms");
    long epoch = epoch(cluster);
    ChildProcess otherKey = cluster.startSpare(3, "n3", otherKey(cluster.keys()));
    ChildProcess sameId = cluster.startSpare(4, "n2", cluster.keys());
    Thread.sleep(BESIDE_MILLIS);
    enter(DEAD, dead(cluster, "beside-"), startNanos, owed);
    enter(VIEWS, epoch(cluster) - epoch, startNanos, owed);
    enter(UNNAMED, unnamed(cluster, otherKey, sameId), startNanos, owed);
    living.kill();
  }

  /** Returns a wrong key with the correct cluster id, which Hazelcast alone would accept. */
  private static String otherKey(String keys) {
    byte[] id = HexFormat.of().parseHex(KeyRing.parse(keys).clusterId());
    return KeyRing.of(1, new byte[32]).withCluster(id).text().strip();
  }

  private void enter(Claim claim, long number, long startNanos, List<Claim> owed) {
    ledger.measured(claim, (double) number, Duration.ofNanos(System.nanoTime() - startNanos));
    owed.remove(claim);
  }

  private static void awaitView(NetCluster cluster) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + UP_LIMIT.toNanos();
    while (cluster.ask("n1", "/v1/view").path("nodes").size() < HEALTHY) {
      if (System.nanoTime() - deadline > 0) {
        throw new DemoException("the healthy nodes share no view");
      }
      Thread.sleep(200);
    }
  }

  private static long epoch(NetCluster cluster) throws IOException, InterruptedException {
    return cluster.ask("n1", "/v1/view").path("epoch").asLong();
  }

  private static ChildProcess client(NetCluster cluster, String node, String prefix, int count)
      throws IOException, InterruptedException {
    List<String> args =
        List.of(
            "--protocol",
            "tcp",
            "--clients",
            Integer.toString(count),
            "--interval",
            "500ms",
            "--duration",
            "1h",
            "--id-prefix",
            prefix);
    ChildProcess bench = cluster.startBench(node, args, line -> {});
    long deadline = System.nanoTime() + VERDICT_LIMIT.toNanos();
    String question = "/v1/clients?verdict=ALIVE&limit=0&prefix=" + prefix;
    while (cluster.ask(node, question).path("total").asInt() < count) {
      if (System.nanoTime() - deadline > 0) {
        throw new DemoException("clients " + prefix + " are not ALIVE after 30 s");
      }
      Thread.sleep(100);
    }
    return bench;
  }

  /** Kills a client and returns the time until it is DEAD on every healthy node. */
  private static long dead(NetCluster cluster, String prefix)
      throws IOException, InterruptedException {
    ChildProcess client = client(cluster, "n1", prefix, 1);
    long killed = client.kill();
    Map<String, VerdictEvent> said =
        cluster
            .verdicts()
            .awaitOnEach(
                List.of("n1", "n2"),
                event ->
                    event.kind().equals(VerdictEvent.CLIENT)
                        && event.id().startsWith(prefix)
                        && event.to().equals("DEAD"),
                VERDICT_LIMIT);
    if (said.size() < HEALTHY) {
      throw new DemoException("the killed client was DEAD only at " + said.keySet());
    }
    // Measure arrival at both nodes, rather than the event's timestamp.
    return System.currentTimeMillis() - killed;
  }

  /** Healthy nodes must report both problems. Each misconfigured node must report its own. */
  private long unnamed(NetCluster cluster, ChildProcess otherKey, ChildProcess sameId)
      throws IOException, InterruptedException {
    long unnamed = 0;
    for (String healthy : List.of("n1", "n2")) {
      String problems = problems(cluster.ask(healthy, "/v1/nodes"));
      ledger.note("  " + healthy + ": " + problems);
      unnamed += namesBoth(problems) && namesBoth(cluster.logOf(healthy)) ? 0 : 1;
    }
    boolean ended = sameId.awaitExit(NAMED_LIMIT);
    unnamed += ended && cluster.logOf(sameId.name()).contains("node.id n2 is used by") ? 0 : 1;
    unnamed += cluster.logOf(otherKey.name()).contains("compare gossip.keys") ? 0 : 1;
    return unnamed;
  }

  private static boolean namesBoth(String text) {
    return text.contains("compare gossip.keys") && text.contains("node.id n2");
  }

  private static String problems(JsonNode answer) {
    return answer.path("problems").toString();
  }
}
