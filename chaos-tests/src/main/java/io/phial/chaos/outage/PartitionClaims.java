package io.phial.chaos.outage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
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
 * Cuts one of three nodes and its clients off, crashes some clients on each side, then heals the
 * partition.
 */
@ClaimSuite
@Tag("outage")
@Tag(ClaimSuite.SLOW)
class PartitionClaims {
  private static final BenchClients NEAR = new BenchClients("near-", 200, 10);
  private static final BenchClients FAR = new BenchClients("far-", 200, 10);
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static final List<String> MAJORITY = List.of("n1", "n2");
  private static final String FAR_NODE = "n3";

  @SuppressWarnings("NullAway.Init") // Each test starts it.
  private NetCluster cluster;

  @Test
  void partition(Claims claims, @TempDir Path logs) throws Exception {
    try (NetCluster opened = new NetCluster(3, logs)) {
      cluster = opened;
      claims.timeline(cluster::events);
      cluster.start(3);
      ChildProcess near = cluster.startBench("n1", NEAR.args("udp", "1s"));
      ChildProcess far = cluster.startBench(FAR_NODE, FAR.args("udp", "1s"));
      awaitAlive("n1", NEAR.count() + FAR.count());
      cluster.faults().begin("network", "partition");
      for (String node : MAJORITY) {
        cluster.lab().block(cluster.host(node), cluster.host(FAR_NODE));
        cluster.lab().block(cluster.host(FAR_NODE), cluster.host(node));
      }
      Thread.sleep(15_000); // lets the majority declare the other side DEAD
      int wrong = remaining(() -> NEAR.count() + FAR.count() - aliveOnOwnSide());
      NEAR.crashVictims(near);
      FAR.crashVictims(far);
      wrong += remaining(() -> undetected("n1", NEAR) + undetected(FAR_NODE, FAR));
      claims.none("clients misjudged on their own side of a partition", "clients", wrong);
      claims.none(
          "DEADs across a partition not marked partial",
          "verdicts",
          unmarkedDeaths("n1", NEAR, FAR) + unmarkedDeaths(FAR_NODE, FAR, NEAR));
      heal(claims);
    }
  }

  private long unmarkedDeaths(String node, BenchClients own, BenchClients others) throws Exception {
    List<JsonNode> deaths =
        cluster.storedEvents(node).stream()
            .filter(event -> event.path("to").asText().equals("DEAD"))
            .toList();
    assertTrue(
        deaths.stream().anyMatch(event -> own.isVictim(event.path("id").asText())),
        "the events of " + node + " lack the crashed clients");
    return deaths.stream()
        .filter(e -> others.isSurvivor(e.path("id").asText()) && !e.path("partial").asBoolean())
        .count();
  }

  private void heal(Claims claims) throws Exception {
    long healedMillis = System.currentTimeMillis();
    cluster.faults().end();
    cluster.lab().heal();
    long healedNanos = System.nanoTime();
    awaitAlive("n1", NEAR.survivors() + FAR.survivors());
    awaitAlive(FAR_NODE, NEAR.survivors() + FAR.survivors());
    double seconds = (System.nanoTime() - healedNanos) / 1e9;

    claims.atMost("time until all healthy clients are ALIVE after a partition", 60, "s", seconds);
    cluster.awaitSettled();
    Thread.sleep(5_000); // waits for late verdicts

    List<Sighting> dead =
        cluster.verdicts().find(s -> isHealthy(s) && s.event().to().equals("DEAD"));
    claims.none(
        "false DEADs on a client's own side of a partition, or afterwards",
        "verdicts",
        dead.stream()
            .filter(s -> isOwnSide(s.event()) || hadNoticedHealing(s, healedMillis))
            .toList());
    assertEquals(0, remaining(this::staleEvents), "healthy clients whose last event is not ALIVE");
  }

  private static boolean isOwnSide(VerdictEvent event) {
    return (MAJORITY.contains(event.judge()) ? NEAR : FAR).isSurvivor(event.id());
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
    return cluster.alive("n1", NEAR.prefix()) + cluster.alive(FAR_NODE, FAR.prefix());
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
