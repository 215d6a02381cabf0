package io.phial.chaos.job;

import static io.phial.demo.VerdictEvent.NODE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.demo.ClientRow;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Pauses, hangs and kills one node each, while a fleet of clients beats. */
abstract class NodeFaults extends ClusterSuite {
  /** Exceeds every claimed bound, so that late verdicts are still timed accurately. */
  static final Duration VERDICT_LIMIT = Duration.ofSeconds(20);

  private static final Duration HEAL_LIMIT = Duration.ofSeconds(30);

  /** After a pause or a takeover, how long a wrong verdict would take to show. */
  private static final long TAIL_MILLIS = 3_000;

  private final String condition;
  private List<DemoNode> victims = List.of();
  private List<String> fleet = List.of();

  /** The condition is appended to the text of each claim. */
  NodeFaults(String condition) {
    this.condition = condition;
  }

  void startWithFleet(long seed) throws IOException, InterruptedException {
    start(ClusterSpec.defaults().withSeed(seed));
    victims = new ArrayList<>(cluster.nodes());
    Collections.shuffle(victims, new Random(seed));
    int perTransport = claims.isQuick() ? 15 : 60;
    fleet = cluster.startFleet(perTransport, perTransport);
  }

  /** Waits for the fleet and these clients, then lets their estimates warm up. */
  void warmUp(String... others) throws InterruptedException {
    awaitAlive(Stream.concat(fleet.stream(), Stream.of(others)).toList());
    Thread.sleep(3_000);
  }

  DemoNode nodeToKill() {
    return victims.get(0);
  }

  void pauseNode() throws InterruptedException {
    long position = cluster.verdicts().position();
    cluster.pause(victims.get(1));
    Thread.sleep(4_000);
    cluster.resume(victims.get(1));
    boolean isHealed = Poll.until(HEAL_LIMIT, this::areAllNodesAlive);
    Thread.sleep(TAIL_MILLIS);
    // Count all observers: the paused node must not declare its peers DEAD either.
    List<VerdictEvent> dead = verdictsSince(position, e -> e.kind().equals(NODE) && isDead(e));
    none("DEAD verdicts for nodes when one node pauses for 4 s" + condition, "verdicts", dead);
    assertTrue(isHealed, "not all nodes were ALIVE again after the pause");
  }

  void hangNode() throws InterruptedException {
    DemoNode node = victims.get(2);
    long at = cluster.pause(node);
    timeVerdict("hung node (SIGSTOP) marked UNREACHABLE", 2_000, node, "UNREACHABLE", at);
    timeVerdict("hung node (SIGSTOP) declared DEAD", 6_000, node, "DEAD", at);
    cluster.resume(node);
    await("all nodes are ALIVE again", HEAL_LIMIT, this::areAllNodesAlive);
  }

  void killNode() throws InterruptedException {
    // Wait for recovery, so that effects of earlier faults are not attributed to this one.
    awaitAlive(fleet);
    DemoNode node = nodeToKill();
    Map<String, ClientRow> rows = clientsAt(node);
    List<String> monitored =
        fleet.stream()
            .filter(id -> rows.containsKey(id) && rows.get(id).home().equals(node.id()))
            .toList();
    long position = cluster.verdicts().position();
    timeVerdict("killed node declared DEAD", 1_000, node, "DEAD", cluster.kill(node));
    none("clients lost after a node is killed" + condition, "clients", notAlive(fleet));
    Thread.sleep(TAIL_MILLIS);
    none(
        "verdicts other than ALIVE or UNKNOWN for clients of a killed node" + condition,
        "verdicts",
        verdictsSince(
            position, e -> monitored.contains(e.id()) && !e.to().matches("ALIVE|UNKNOWN")));
  }

  void countFalseDeaths() {
    List<VerdictEvent> wrong = verdictsSince(0, this::isFalseDead);
    none("DEAD verdicts for healthy nodes or clients" + condition, "verdicts", wrong);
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
    claims.atMost(text + " by all survivors" + condition, bound, "ms", millis);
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
            Map<String, ClientRow> rows = node.api().clients().orElse(Map.of());
            ids.stream()
                .filter(id -> !rows.containsKey(id) || !rows.get(id).verdict().equals("ALIVE"))
                .forEach(missing::add);
          }
          return missing.isEmpty();
        });
    return missing;
  }

  static Map<String, ClientRow> clientsAt(DemoNode node) throws InterruptedException {
    return node.api()
        .clients()
        .orElseThrow(() -> new DemoException(node + " did not list all clients"));
  }
}
