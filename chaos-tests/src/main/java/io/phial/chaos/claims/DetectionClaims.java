package io.phial.chaos.claims;

import static io.phial.demo.VerdictEvent.NODE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.demo.ClientJson;
import io.phial.demo.DemoClient;
import io.phial.demo.DemoNode;
import io.phial.demo.ObservedVerdict;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failure detection end to end, with three node processes and real sockets. */
@ClaimSuite
@Tag("job")
class DetectionClaims extends ClusterSuite {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration HEAL_LIMIT = Duration.ofSeconds(30);

  /** Exceeds every claimed bound, so that late verdicts are still timed accurately. */
  private static final Duration VERDICT_LIMIT = Duration.ofSeconds(20);

  /** After a pause or a takeover, how long a wrong verdict would take to show. */
  private static final long TAIL_MILLIS = 3_000;

  private List<DemoNode> victims;
  private List<String> fleet;
  private DemoClient udp;
  private DemoClient tcp;

  @BeforeAll
  void startClients() throws Exception {
    start(ImageJvmOptions.cluster(claims.seed()));
    victims = new ArrayList<>(cluster.nodes());
    Collections.shuffle(victims, new Random(claims.seed()));
    fleet = cluster.startFleet(50, 50);
    udp = cluster.startUdpClient("job-udp", INTERVAL);
    tcp = cluster.startSeedClient(victims.get(0), INTERVAL);
    awaitAlive(fleet);
    awaitAlive(List.of(udp.id(), tcp.id()));
    Thread.sleep(3_000); // the estimates warm up
  }

  @Test
  @Order(1)
  void killedClients() throws Exception {
    long udpAt = cluster.kill(udp);
    long millis = millisToDeath(tcp.id(), cluster.kill(tcp));
    claims.atMost("killed plain TCP client declared DEAD on all nodes", 1_000, "ms", millis);
    claims.atMost(
        "killed UDP client (1 s interval, 3 % loss) declared DEAD on all nodes",
        15_000, "ms", millisToDeath(udp.id(), udpAt));
  }

  @Test
  @Order(2)
  void pausedNode() throws InterruptedException {
    long position = cluster.verdicts().position();
    cluster.pause(victims.get(1));
    Thread.sleep(4_000);
    cluster.resume(victims.get(1));
    boolean isHealed = Poll.until(HEAL_LIMIT, this::areAllNodesAlive);
    Thread.sleep(TAIL_MILLIS);
    // Count all observers: the paused node must not declare its peers DEAD either.
    List<VerdictEvent> dead = verdictsSince(position, e -> e.kind().equals(NODE) && isDead(e));
    none("DEAD verdicts for nodes when one node pauses for 4 s", "verdicts", dead);
    assertTrue(isHealed, "not all nodes were ALIVE again after the pause");
  }

  @Test
  @Order(3)
  void hungNode() throws InterruptedException {
    hangNode(victims.get(2), "");
  }

  @Test
  @Order(4)
  @Tag(ClaimSuite.SLOW)
  void hungNodeOnBusyMachine() throws InterruptedException {
    try (CpuHog busy = CpuHog.start(Duration.ofMinutes(2))) {
      Thread.sleep(TAIL_MILLIS);
      hangNode(victims.get(0), ", under full CPU load");
      assertTrue(busy.isBusy(), "the load ended before the test did");
    }
  }

  @Test
  @Order(5)
  void memory() throws IOException {
    for (DemoNode node : cluster.nodes()) {
      Path status = Path.of("/proc/" + node.process().pid() + "/status");
      assumeTrue(Files.exists(status), "this machine has no /proc");
      String kibibytes = Files.readString(status).replaceFirst("(?s).*VmRSS:\\s*(\\d+).*", "$1");
      claims.atMost(
          "resident memory of each of three nodes with 100 clients",
          245,
          "MiB",
          Long.parseLong(kibibytes) / 1024.0);
    }
  }

  @Test
  @Order(6)
  void killedNode() throws InterruptedException {
    // Wait for recovery, so that effects of earlier faults are not attributed to this one.
    awaitAlive(fleet);
    DemoNode node = victims.get(0);
    timeVerdict(
        "killed node declared DEAD by all survivors", 1_000, node, "DEAD", cluster.kill(node));
    none("clients lost after a node is killed", "clients", notAlive(fleet));
    Thread.sleep(TAIL_MILLIS);
  }

  @Override
  protected void afterTests() {
    none(
        "DEAD verdicts for healthy nodes or clients while nodes pause, hang and die",
        "verdicts",
        verdictsSince(0, this::isFalseDead));
  }

  private void hangNode(DemoNode node, String condition) throws InterruptedException {
    long at = cluster.pause(node);
    String by = " by all survivors" + condition;
    timeVerdict("hung node (SIGSTOP) marked UNREACHABLE" + by, 2_000, node, "UNREACHABLE", at);
    timeVerdict("hung node (SIGSTOP) declared DEAD" + by, 6_000, node, "DEAD", at);
    cluster.resume(node);
    await("all nodes are ALIVE again", HEAL_LIMIT, this::areAllNodesAlive);
    awaitAlive(fleet);
  }

  /** Returns the time until every node has reported the client DEAD, in its output or its API. */
  private long millisToDeath(String id, long faultMillis) throws InterruptedException {
    Map<String, Long> reported = new HashMap<>();
    Predicate<ObservedVerdict> isDeath =
        s -> s.event().id().equals(id) && isDead(s.event()) && s.event().atMillis() >= faultMillis;
    while (now() - faultMillis < VERDICT_LIMIT.toMillis()) {
      cluster
          .verdicts()
          .find(isDeath)
          .forEach(s -> reported.putIfAbsent(s.observer(), s.readMillis()));
      for (DemoNode node : cluster.nodes()) {
        if (!reported.containsKey(node.id())
            && node.api().client(id).filter(row -> row.verdict().equals("DEAD")).isPresent()) {
          reported.put(node.id(), now());
        }
      }
      if (reported.size() == cluster.nodes().size()) {
        return Collections.max(reported.values()) - faultMillis;
      }
      Thread.sleep(50);
    }
    return VERDICT_LIMIT.toMillis();
  }

  /** Times the slowest survivor. One that never reports the state counts with the full limit. */
  private void timeVerdict(String text, int bound, DemoNode node, String state, long faultMillis)
      throws InterruptedException {
    List<String> survivors =
        cluster.nodes().stream().filter(n -> !n.equals(node)).map(DemoNode::id).toList();
    Predicate<VerdictEvent> wanted =
        e -> e.isAbout(NODE, node.id()) && e.to().equals(state) && e.atMillis() >= faultMillis;
    Map<String, VerdictEvent> found =
        cluster.verdicts().awaitOnEach(survivors, wanted, VERDICT_LIMIT);
    long millis =
        found.size() < survivors.size()
            ? VERDICT_LIMIT.toMillis()
            : found.values().stream()
                .mapToLong(e -> e.atMillis() - faultMillis)
                .max()
                .orElseThrow();
    claims.atMost(text, bound, "ms", millis);
  }

  private boolean areAllNodesAlive() throws InterruptedException {
    for (DemoNode node : cluster.nodes()) {
      if (node.api().nodes().map(view -> view.count("ALIVE")).orElse(0L) < victims.size()) {
        return false;
      }
    }
    return true;
  }

  private void awaitAlive(List<String> ids) throws InterruptedException {
    assertEquals(Set.of(), notAlive(ids), "clients that are not ALIVE on all nodes");
  }

  /** Waits for the clients to be ALIVE on all running nodes and returns those that are not. */
  private Set<String> notAlive(List<String> ids) throws InterruptedException {
    Set<String> missing = new TreeSet<>();
    Poll.until(
        HEAL_LIMIT,
        () -> {
          missing.clear();
          for (DemoNode node : cluster.nodesUp()) {
            Map<String, ClientJson> rows = node.api().clients().orElse(Map.of());
            ids.stream()
                .filter(id -> !rows.containsKey(id) || !rows.get(id).verdict().equals("ALIVE"))
                .forEach(missing::add);
          }
          return missing.isEmpty();
        });
    return missing;
  }
}
