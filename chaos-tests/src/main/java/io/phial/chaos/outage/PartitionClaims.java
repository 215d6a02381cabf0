package io.phial.chaos.outage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.membership.BenchClients;
import io.phial.chaos.membership.NetCluster;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts two nodes and their clients off from a Hazelcast cluster, crashes some clients on each side,
 * then heals the partition.
 */
@ClaimSuite
@Tag("outage")
@Tag(ClaimSuite.SLOW)
class PartitionClaims {
  private static final BenchClients NEAR = new BenchClients("near-", 200, 10);
  private static final BenchClients FAR = new BenchClients("far-", 200, 10);
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private NetCluster cluster;
  private List<String> farSide;

  /** The node of the far side that has clients. On the near side, that is n1. */
  private String farNode;

  @Test
  void majority(Claims claims, @TempDir Path logs) throws Exception {
    partition(5, "a 3:2 partition", claims, logs);
  }

  @Test
  void equalHalves(Claims claims, @TempDir Path logs) throws Exception {
    partition(4, "a 2:2 partition", claims, logs);
  }

  @Test
  void loneNode(Claims claims, @TempDir Path logs) throws Exception {
    partition(3, "a 1:2 partition", claims, logs);
  }

  private void partition(int nodes, String name, Claims claims, Path logs) throws Exception {
    try (NetCluster opened = new NetCluster(nodes, logs)) {
      cluster = opened;
      claims.timeline(cluster::events);
      cluster.start(nodes, NetCluster.HAZELCAST + NetCluster.SMALL);
      farSide = cluster.ids().subList(nodes - 2, nodes);
      farNode = farSide.get(0);
      ChildProcess near = cluster.startBench("n1", NEAR.args("udp", "1s"));
      ChildProcess far = cluster.startBench(farNode, FAR.args("udp", "1s"));
      awaitAlive("n1", NEAR.count() + FAR.count());

      long splitMillis = split(cluster.ids().subList(0, nodes - 2), name);
      int wrong = remaining(() -> NEAR.count() + FAR.count() - aliveOnOwnSide());
      NEAR.crashVictims(near);
      FAR.crashVictims(far);
      wrong += remaining(() -> undetected("n1", NEAR) + undetected(farNode, FAR));
      String text = "healthy or crashed clients without the correct verdict on their own side of ";
      claims.none(text + name, "clients", wrong);
      long unmarked =
          cluster.storedEvents("n1").stream()
              .filter(e -> FAR.isSurvivor(e.path("id").asText()))
              .filter(e -> e.path("to").asText().equals("DEAD") && !e.path("partial").asBoolean())
              .count();
      text = "DEAD verdicts not marked partial for clients on the other side of ";
      claims.none(text + name, "verdicts", unmarked);
      heal(claims, name, splitMillis);
    }
  }

  /** Returns when the partition began. */
  private long split(List<String> nearSide, String name) throws Exception {
    cluster.faults().begin("network", name);
    long at = System.currentTimeMillis();
    for (String near : nearSide) {
      for (String far : farSide) {
        cluster.lab().block(cluster.host(near), cluster.host(far));
        cluster.lab().block(cluster.host(far), cluster.host(near));
      }
    }
    if (nearSide.size() > farSide.size()) {
      for (String far : farSide) {
        cluster.millisUntil(nearSide, far, "DEAD", at);
      }
    }
    Thread.sleep(20_000); // lets a majority declare the clients on the other side DEAD
    return at;
  }

  private void heal(Claims claims, String name, long splitMillis) throws Exception {
    long healedMillis = System.currentTimeMillis();
    cluster.faults().end();
    cluster.lab().heal();
    long healedNanos = System.nanoTime();
    awaitAlive("n1", NEAR.survivors() + FAR.survivors());
    awaitAlive(farNode, NEAR.survivors() + FAR.survivors());
    double seconds = (System.nanoTime() - healedNanos) / 1e9;
    String when = " after " + name + " heals";
    claims.atMost("time until all healthy clients are ALIVE" + when, 60, "s", seconds);
    cluster.awaitSettled();
    Thread.sleep(10_000); // waits for late verdicts

    List<Sighting> dead =
        cluster.verdicts().find(s -> isHealthy(s) && s.event().to().equals("DEAD"));
    long late = dead.stream().filter(s -> hadNoticedHealing(s, healedMillis)).count();
    claims.none("DEAD verdicts for healthy clients or nodes" + when, "verdicts", late);
    long ownSide =
        dead.stream()
            .map(Sighting::event)
            .filter(e -> e.atMillis() >= splitMillis)
            .filter(e -> (farSide.contains(e.judge()) ? FAR : NEAR).isSurvivor(e.id()))
            .count();
    String text = "DEAD verdicts for healthy clients on a node's own side of ";
    claims.none(text + name, "verdicts", ownSide);
    text = "healthy clients whose latest event on some node is not ALIVE";
    claims.none(text + when, "clients", remaining(this::staleEvents));
  }

  /** A node notices the healing only when traffic from the other side arrives, 0.5 s later. */
  private boolean hadNoticedHealing(Sighting verdict, long healedMillis) {
    return cluster.verdicts().find(s -> s.observer().equals(verdict.observer())).stream()
        .map(Sighting::event)
        .filter(e -> e.kind().equals(VerdictEvent.NODE) && e.to().equals("ALIVE"))
        .anyMatch(e -> healedMillis <= e.atMillis() && e.atMillis() <= verdict.event().atMillis());
  }

  private int staleEvents() {
    Map<String, String> latest = new HashMap<>();
    cluster
        .verdicts()
        .find(s -> s.event().kind().equals(VerdictEvent.CLIENT) && isHealthy(s))
        .forEach(s -> latest.put(s.observer() + " " + s.event().id(), s.event().to()));
    latest.values().removeIf("ALIVE"::equals);
    return latest.size();
  }

  private static boolean isHealthy(Sighting seen) {
    return !NEAR.isVictim(seen.event().id()) && !FAR.isVictim(seen.event().id());
  }

  private int aliveOnOwnSide() throws InterruptedException {
    return cluster.alive("n1", NEAR.prefix()) + cluster.alive(farNode, FAR.prefix());
  }

  private int undetected(String node, BenchClients clients) throws InterruptedException {
    JsonNode dead =
        cluster.ask(node, "/v1/clients?verdict=DEAD&limit=1000&prefix=" + clients.prefix());
    List<String> ids = dead.path("clients").findValuesAsText("id");
    return clients.victims() - (int) ids.stream().filter(clients::isVictim).count();
  }

  private void awaitAlive(String node, int count) throws InterruptedException {
    Poll.Question isComplete =
        () -> {
          JsonNode alive = cluster.ask(node, "/v1/clients?verdict=ALIVE&limit=0");
          return !alive.path("partial").asBoolean(true) && alive.path("total").asInt() == count;
        };
    assertTrue(Poll.until(LIMIT, isComplete), node + " does not see " + count + " clients ALIVE");
  }

  /** Waits until a count of mistakes is zero. Returns what is left of it after a minute. */
  private static int remaining(Callable<Integer> mistakes) throws Exception {
    long startNanos = System.nanoTime();
    int count;
    do {
      Thread.sleep(300);
      count = mistakes.call();
    } while (count > 0 && System.nanoTime() - startNanos < LIMIT.toNanos());
    return count;
  }
}
