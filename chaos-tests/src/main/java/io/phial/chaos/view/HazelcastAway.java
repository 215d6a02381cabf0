package io.phial.chaos.view;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.job.Sheet;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A minute without Hazelcast, in which clients beat and some of them die. */
final class HazelcastAway {
  private static final long AWAY_MILLIS = 60_000;

  /** Clients die at the beginning and again after this time. */
  private static final long SECOND_DEATH_MILLIS = 10_000;

  private static final long CATCH_UP_MILLIS = 120_000;
  private static final long TURN_MILLIS = 500;

  /** Time to wait for duplicates, which would appear when the Hazelcast partitions merge. */
  private static final long AFTER_MILLIS = 20_000;

  private final DemoCluster cluster;
  private final Victims victims;

  /** Kills some clients. */
  @FunctionalInterface
  interface Victims {
    Set<String> kill(Load load, @Nullable DemoNode node) throws InterruptedException;
  }

  HazelcastAway(DemoCluster cluster, Victims victims) {
    this.cluster = cluster;
    this.victims = victims;
  }

  void measure(Sheet sheet, Load load, HazelcastFault fault, AwayClaims claims)
      throws IOException, InterruptedException {
    DemoNode witness = cluster.nodesUp().get(0);
    String before = EventFeed.lastId(witness);
    Map<DemoNode, Double> heaps = new HashMap<>();
    for (DemoNode node : cluster.nodesUp()) {
      heaps.put(node, LiveHeap.megabytes(node));
    }
    Set<String> killed;
    try {
      fault.begin();
      killed = live(sheet, load, claims);
      double grown = 0;
      for (Map.Entry<DemoNode, Double> heap : heaps.entrySet()) {
        grown = Math.max(grown, LiveHeap.megabytes(heap.getKey()) - heap.getValue());
      }
      sheet.put(claims.heap(), grown);
    } finally {
      fault.end();
    }
    sheet.put(claims.lost(), lostOrDoubled(sheet, witness, before, killed));
  }

  /** Runs the one-minute outage and returns the killed clients. */
  private Set<String> live(Sheet sheet, Load load, AwayClaims claims) throws InterruptedException {
    long beats = load.number("beats");
    long acknowledged = load.number("acknowledged");
    long at = System.currentTimeMillis();
    Set<String> killed = new HashSet<>(victims.kill(load, null));
    Thread.sleep(SECOND_DEATH_MILLIS);
    killed.addAll(victims.kill(load, null));
    Thread.sleep(AWAY_MILLIS - SECOND_DEATH_MILLIS);
    double sent = Math.max(1, load.number("beats") - beats);
    sheet.put(claims.beats(), 100 * (load.number("acknowledged") - acknowledged) / sent);
    Set<String> dead = new HashSet<>();
    cluster
        .verdicts()
        .find(s -> s.event().to().equals("DEAD") && s.event().atMillis() >= at)
        .forEach(s -> dead.add(s.event().id()));
    sheet.put(claims.verdicts(), killed.stream().filter(id -> !dead.contains(id)).count());
    return killed;
  }

  private long lostOrDoubled(Sheet sheet, DemoNode witness, String before, Set<String> killed)
      throws IOException, InterruptedException {
    long begun = System.currentTimeMillis();
    Map<String, Integer> told = Map.of();
    while (told.size() < killed.size() && System.currentTimeMillis() - begun < CATCH_UP_MILLIS) {
      Thread.sleep(TURN_MILLIS);
      told = told(witness, before, killed);
    }
    sheet.note("caught up after " + (System.currentTimeMillis() - begun) + " ms");
    Thread.sleep(AFTER_MILLIS);
    told = told(witness, before, killed);
    long doubled = told.values().stream().filter(times -> times > 1).count();
    return (long) killed.size() - told.size() + doubled;
  }

  /** Counts the logged DEAD verdicts per killed client. */
  private static Map<String, Integer> told(DemoNode witness, String before, Set<String> killed)
      throws IOException, InterruptedException {
    Map<String, Integer> told = new HashMap<>();
    for (JsonNode event : EventFeed.after(witness, before)) {
      String id = event.path("id").asText();
      if (event.path("to").asText().equals("DEAD") && killed.contains(id)) {
        told.merge(id, 1, Integer::sum);
      }
    }
    return told;
  }
}
