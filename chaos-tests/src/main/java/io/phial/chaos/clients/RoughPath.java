package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.client.Phial;
import io.phial.core.wire.Endpoint;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.Link;
import io.phial.demo.LossyRelay;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Tests SDK clients with 30 % loss each way and changing source ports while they switch to and from
 * background mode.
 */
final class RoughPath {
  private static final String PATH =
      " with 30 % loss each way, changing source ports and switches to and from"
          + " background mode";

  static final Claim DEAD =
      new Claim(
          ClientsClaims.AREA, "healthy clients declared DEAD" + PATH, Bound.exactly(0), "clients");
  static final Claim TOLD =
      new Claim(
          ClientsClaims.AREA,
          "clients asked to beat more often at 30 % loss each way",
          Bound.atLeast(90),
          "%");

  private static final int CLIENTS = 40;
  private static final String PREFIX = "rough-";
  private static final Duration ROUGH = Duration.ofSeconds(75);
  private static final Duration CALM = Duration.ofSeconds(45);
  private static final long TURN_MILLIS = 5_000;

  private final long seed;
  private final List<LossyRelay> relays = new ArrayList<>();
  private final List<Phial> clients = new ArrayList<>();

  RoughPath(long seed) {
    this.seed = seed;
  }

  static List<Claim> claims() {
    return List.of(DEAD, TOLD);
  }

  void measure(Sheet sheet) throws Exception {
    try (DemoCluster cluster = new DemoCluster(ClusterSpec.defaults().withSeed(seed))) {
      cluster.start();
      try {
        measure(sheet, cluster);
      } finally {
        clients.forEach(Phial::abandon);
        for (LossyRelay relay : relays) {
          relay.close();
        }
      }
    }
  }

  private void measure(Sheet sheet, DemoCluster cluster) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    Link lossy = new Link(0.3, Duration.ofMillis(10));
    List<Endpoint> nodes = new ArrayList<>();
    for (DemoNode node : cluster.nodes()) {
      LossyRelay relay = LossyRelay.start(node.ports().udpEndpoint(), lossy, random.split());
      relays.add(relay);
      nodes.add(relay.endpoint());
    }
    long position = cluster.verdicts().position();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          Phial.builder()
              .id(PREFIX + i)
              .nodes(nodes)
              .profile("game")
              .random(random.split())
              .connect());
    }
    if (!Poll.until(Duration.ofMinutes(1), this::allRegistered)) {
      throw new DemoException("not all clients registered");
    }
    long ends = System.currentTimeMillis() + ROUGH.toMillis();
    for (int turn = 0; System.currentTimeMillis() < ends; turn++) {
      Thread.sleep(TURN_MILLIS);
      relays.forEach(LossyRelay::rebind);
      for (int i = turn % 4; i < CLIENTS; i += 4) {
        clients.get(i).background(turn % 8 < 4);
      }
    }
    // From here on, only packet loss affects the interval.
    clients.forEach(client -> client.background(false));
    Thread.sleep(CALM.toMillis());
    int told = 0;
    for (int i = 0; i < CLIENTS; i++) {
      String row = Stage.row(cluster.nodes().get(0), PREFIX + i);
      told += row.contains("% beat loss") ? 1 : 0;
      if (i < 3) {
        sheet.note(row);
      }
    }
    sheet.put(TOLD, 100.0 * told / CLIENTS);
    List<VerdictEvent> events =
        cluster.verdicts().since(position).stream()
            .map(sighting -> sighting.event())
            .filter(event -> event.id().startsWith(PREFIX))
            .distinct()
            .toList();
    sheet.note("SUSPECT " + count(events, "SUSPECT") + " times");
    events.stream()
        .filter(event -> event.to().equals("DEAD"))
        .forEach(event -> sheet.note(event.atMillis() + " " + event.id() + ": " + event.reason()));
    sheet.put(DEAD, count(events, "DEAD"));
  }

  // Use the total: at any moment some clients are re-registering after several lost acks.
  private boolean allRegistered() {
    return clients.stream().allMatch(client -> client.status().registrations() > 0);
  }

  private static long count(List<VerdictEvent> events, String to) {
    return events.stream().filter(event -> event.to().equals(to)).count();
  }
}
