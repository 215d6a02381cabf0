package io.phial.chaos.outage;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.job.Sheet;
import io.phial.chaos.membership.NetCluster;
import io.phial.demo.DemoException;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.NetLab;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Partitions two nodes and their clients from a Hazelcast cluster, kills some clients on each side,
 * then heals the partition. Requires root for network namespaces.
 */
final class Partition {
  private static final int CLIENTS = 200;
  private static final String NEAR = "near-";
  private static final String FAR = "far-";
  private static final String DEAD = "DEAD";
  private static final int VICTIMS = 10;
  private static final Duration UP_LIMIT = Duration.ofSeconds(90);
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 300;

  /** Long enough for the majority to declare the clients on the other side DEAD. */
  private static final long SPLIT_MILLIS = 20_000;

  /** Time to wait for late verdicts after recovery. */
  private static final long AFTER_MILLIS = 10_000;

  private final SplitClaims claims;
  private final List<String> all;
  private final List<String> nearSide;
  private final List<String> farSide;

  /** One node of the side that is cut off. */
  private final String cut;

  /** Creates the scenario for 3 to 5 nodes. */
  Partition(int nodes, SplitClaims claims) {
    this.claims = claims;
    this.all = IntStream.rangeClosed(1, nodes).mapToObj(i -> "n" + i).toList();
    this.nearSide = all.subList(0, nodes - 2);
    this.farSide = all.subList(nodes - 2, nodes);
    this.cut = farSide.get(0);
  }

  void measure(Sheet sheet) throws IOException, InterruptedException {
    Optional<String> obstacle = NetLab.obstacle();
    if (obstacle.isPresent()) {
      throw new DemoException(obstacle.get());
    }
    try (NetCluster cluster = NetCluster.start(all.size(), true)) {
      cluster.awaitAll(all, UP_LIMIT);
      ChildProcess near = cluster.startBench("n1", clients(NEAR), line -> {});
      ChildProcess far = cluster.startBench(cut, clients(FAR), line -> {});
      awaitAlive(cluster, "n1", 2 * CLIENTS);
      split(sheet, cluster, List.of(near, far));
    }
  }

  private static List<String> clients(String prefix) {
    return List.of(
        "--clients",
        Integer.toString(CLIENTS),
        "--interval",
        "1s",
        "--duration",
        "1h",
        "--id-prefix",
        prefix);
  }

  private void split(Sheet sheet, NetCluster cluster, List<ChildProcess> benches)
      throws IOException, InterruptedException {
    NetLab lab = cluster.lab();
    long at = System.currentTimeMillis();
    for (String near : nearSide) {
      for (String far : farSide) {
        lab.block(cluster.host(near), cluster.host(far));
        lab.block(cluster.host(far), cluster.host(near));
      }
    }
    if (nearSide.size() > farSide.size()) {
      for (String lost : farSide) {
        awaitDead(cluster, lost, at);
      }
    }
    Thread.sleep(SPLIT_MILLIS);
    judgedBothSides(sheet, cluster, benches, at);
    sheet.put(claims.sure(), sure(sheet, cluster.log("n1")));
    long healedAt = System.currentTimeMillis();
    lab.heal();
    long healed = System.nanoTime();
    awaitAlive(cluster, "n1", 2 * (CLIENTS - VICTIMS));
    awaitAlive(cluster, cut, 2 * (CLIENTS - VICTIMS));
    sheet.put(claims.healSeconds(), (System.nanoTime() - healed) / 1e9);
    cluster.awaitAll(all, LIMIT);
    Thread.sleep(AFTER_MILLIS);
    sheet.put(
        claims.falseAfter(),
        falseDead(
            sheet,
            cluster.verdicts().find(s -> isWell(s.event()) && knewBetter(cluster, s, healedAt))));
    sheet.put(
        claims.falseDead(),
        falseDead(
            sheet,
            cluster
                .verdicts()
                .find(
                    s ->
                        s.event().atMillis() >= at
                            && isWell(s.event())
                            && s.event()
                                .id()
                                .startsWith(farSide.contains(s.event().judge()) ? FAR : NEAR))));
    sheet.put(claims.staleEvents(), staleEvents(sheet, cluster));
  }

  /** Waits until every node's last event about each living client is ALIVE; counts the others. */
  private static long staleEvents(Sheet sheet, NetCluster cluster) throws InterruptedException {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    List<Sighting> stale;
    do {
      Thread.sleep(POLL_MILLIS);
      Map<String, Sighting> last = new HashMap<>();
      cluster
          .verdicts()
          .find(s -> s.event().kind().equals(VerdictEvent.CLIENT) && isWell(s.event()))
          .forEach(s -> last.put(s.observer() + " " + s.event().id(), s));
      stale = last.values().stream().filter(s -> !s.event().to().equals("ALIVE")).toList();
    } while (!stale.isEmpty() && System.nanoTime() - deadline < 0);
    stale.stream().limit(3).forEach(s -> sheet.note("stale: " + s));
    return stale.size();
  }

  private void awaitDead(NetCluster cluster, String lost, long at) throws InterruptedException {
    int said =
        cluster
            .verdicts()
            .awaitOnEach(
                nearSide,
                e ->
                    e.isAbout(VerdictEvent.NODE, lost) && e.to().equals(DEAD) && e.atMillis() >= at,
                LIMIT)
            .size();
    if (said < nearSide.size()) {
      throw new DemoException("the majority did not declare " + lost + " dead");
    }
  }

  /** Checks that each side sees its own clients as ALIVE and detects those that are then killed. */
  private void judgedBothSides(Sheet sheet, NetCluster cluster, List<ChildProcess> benches, long at)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    long alive = 0;
    while (alive < 2 * CLIENTS && System.nanoTime() - begun < LIMIT.toNanos()) {
      Thread.sleep(POLL_MILLIS);
      alive = alive(cluster, "n1", NEAR) + alive(cluster, cut, FAR);
    }
    sheet.note(
        String.format(
            Locale.ROOT,
            "clients ALIVE on their own side: %d, %d s into the partition",
            alive,
            (System.currentTimeMillis() - at) / 1000));
    benches.forEach(b -> b.tell("abandon " + (CLIENTS - VICTIMS) + " " + CLIENTS));
    long deadline = System.nanoTime() + LIMIT.toNanos();
    long dead = 0;
    while (dead < 2 * VICTIMS && System.nanoTime() - deadline < 0) {
      Thread.sleep(POLL_MILLIS);
      dead = dead(cluster, "n1", NEAR) + dead(cluster, cut, FAR);
    }
    sheet.note("stopped clients DEAD on their own side: " + dead);
    sheet.put(claims.unjudged(), 2 * CLIENTS - alive + 2 * VICTIMS - dead);
  }

  private static long alive(NetCluster cluster, String node, String prefix)
      throws IOException, InterruptedException {
    return cluster
        .ask(node, "/v1/clients?verdict=ALIVE&limit=0&prefix=" + prefix)
        .path("total")
        .asLong();
  }

  private static long dead(NetCluster cluster, String node, String prefix)
      throws IOException, InterruptedException {
    long dead = 0;
    for (JsonNode row :
        cluster.ask(node, "/v1/clients?verdict=DEAD&limit=1000&prefix=" + prefix).path("clients")) {
      dead += isVictim(row.path("id").asText()) ? 1 : 0;
    }
    return dead;
  }

  // A node notices the healing only when traffic from the other side arrives, about 0.5 s later.
  private static boolean knewBetter(NetCluster cluster, Sighting sighting, long healedAt) {
    return cluster
        .verdicts()
        .find(
            s ->
                s.observer().equals(sighting.observer())
                    && s.event().kind().equals(VerdictEvent.NODE)
                    && s.event().to().equals("ALIVE")
                    && s.event().atMillis() >= healedAt)
        .stream()
        .mapToLong(s -> s.event().atMillis())
        .anyMatch(heard -> sighting.event().atMillis() >= heard);
  }

  private static boolean isVictim(String id) {
    boolean bench = id.startsWith(NEAR) || id.startsWith(FAR);
    return bench && Integer.parseInt(id.substring(id.indexOf('-') + 1)) >= CLIENTS - VICTIMS;
  }

  private static boolean isWell(VerdictEvent event) {
    return !isVictim(event.id());
  }

  private static long falseDead(Sheet sheet, List<Sighting> sightings) {
    List<Sighting> dead = sightings.stream().filter(s -> s.event().to().equals(DEAD)).toList();
    dead.stream().limit(3).forEach(s -> sheet.note("wrong: " + s));
    return dead.size();
  }

  private static long sure(Sheet sheet, List<JsonNode> log) {
    List<JsonNode> dead =
        log.stream()
            .filter(e -> e.path("id").asText().startsWith(FAR))
            .filter(e -> e.path("to").asText().equals(DEAD))
            .filter(e -> !isVictim(e.path("id").asText()))
            .toList();
    sheet.note("logged DEAD verdicts for clients across the partition: " + dead.size());
    return dead.stream().filter(e -> !e.path("partial").asBoolean()).count();
  }

  private static void awaitAlive(NetCluster cluster, String id, int count)
      throws InterruptedException {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    String answer = "";
    while (System.nanoTime() - deadline < 0) {
      try {
        JsonNode alive = cluster.ask(id, "/v1/clients?verdict=ALIVE&limit=0");
        answer = alive.toString();
        if (!alive.path("partial").asBoolean(true) && alive.path("total").asInt() == count) {
          return;
        }
      } catch (IOException e) {
        answer = String.valueOf(e.getMessage());
      }
      Thread.sleep(POLL_MILLIS);
    }
    throw new DemoException(id + " does not see all clients ALIVE: " + answer);
  }
}
