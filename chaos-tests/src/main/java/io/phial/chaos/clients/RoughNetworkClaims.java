package io.phial.chaos.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.chaos.sim.ClientRun;
import io.phial.chaos.sim.ClientRun.Outcome;
import io.phial.client.Phial;
import io.phial.core.registry.ShardOptions;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.Link;
import io.phial.demo.LossyRelay;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Poll;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs SDK clients over a network that loses 30 % of the datagrams each way. */
@ClaimSuite
@Tag("clients")
class RoughNetworkClaims {
  private static final String LOSS = " 30 % loss each way";
  private static final int CLIENTS = 40;

  @Test
  void shouldJudgeSimulatedClients(Claims claims) throws Exception {
    ShardOptions options =
        CoreOptionsMapper.shard(ConfigLoader.load(null, Map.of(), Map.of()).config());
    LongFunction<Outcome> trial = seed -> ClientRun.play(seed, 200, 600, options);
    LongStream seeds = LongStream.range(claims.seed(), claims.seed() + (claims.isQuick() ? 4 : 40));
    List<Outcome> all = seeds.parallel().mapToObj(trial).toList();
    List<String> mistakes = all.stream().flatMap(one -> one.mistakes().stream()).toList();
    mistakes.forEach(claims::note);
    long game = mistakes.stream().filter(mistake -> mistake.startsWith("game-")).count();
    claims.none(
        "simulated: healthy registered clients (except the game profile) declared DEAD with"
            + LOSS
            + ", reordering, duplicates, changing source ports, pauses and background mode",
        "clients",
        mistakes.size() - game);
    // The game profile waits for only three beats, so an underestimated loss rate shows here first.
    // A quick run has too few beats to measure a rate per million.
    if (!claims.isQuick()) {
      claims.atMost(
          "simulated: healthy clients with the fast game profile declared DEAD per million beats, at"
              + LOSS,
          1,
          "clients",
          1e6 * game / all.stream().mapToLong(Outcome::gameBeats).sum());
    }
    double suspect = 100 * all.stream().mapToDouble(Outcome::suspectShare).average().orElseThrow();
    claims.atMost(
        "simulated: share of time that healthy clients are SUSPECT at" + LOSS, 0.1, "%", suspect);
    assertEquals(0, all.stream().mapToLong(Outcome::unnoticed).sum(), "crashed clients not DEAD");
    long millis = all.stream().mapToLong(one -> one.detectionMillis().getMax()).max().orElseThrow();
    claims.atMost(
        "simulated: longest time to declare a crashed client DEAD at" + LOSS, 10_000, "ms", millis);
    boolean isSame = trial.apply(claims.seed()).fingerprint() == all.get(0).fingerprint();
    claims.none(
        "simulated: seeds that produce different verdicts when replayed", "seeds", isSame ? 0 : 1);
  }

  @Test
  @Tag(ClaimSuite.SLOW)
  void shouldKeepRealClientsAlive(Claims claims) throws Exception {
    SplittableRandom random = new SplittableRandom(claims.seed());
    List<LossyRelay> relays = new ArrayList<>();
    List<Phial> clients = new ArrayList<>();
    try (DemoCluster cluster = new DemoCluster(ClusterSpec.defaults().withSeed(claims.seed()))) {
      claims.timeline(cluster::events);
      cluster.start();
      Link lossy = new Link(0.3, Duration.ofMillis(10));
      for (DemoNode node : cluster.nodes()) {
        relays.add(LossyRelay.start(node.ports().udpEndpoint(), lossy, random.split()));
      }
      List<Endpoint> nodes = relays.stream().map(LossyRelay::endpoint).toList();
      for (int i = 0; i < CLIENTS; i++) {
        var builder = Phial.builder().id("rough-" + i).nodes(nodes).profile("game");
        clients.add(builder.random(random.split()).connect());
      }
      disturb(clients, relays);
      int told = 0;
      for (int i = 0; i < CLIENTS; i++) {
        told += Stage.row(cluster.nodes().get(0), "rough-" + i).contains("% beat loss") ? 1 : 0;
      }
      List<VerdictEvent> dead =
          cluster.verdicts().since(0).stream()
              .map(Sighting::event)
              .filter(event -> event.id().startsWith("rough-") && event.to().equals("DEAD"))
              .distinct()
              .toList();
      claims.none(
          "healthy clients declared DEAD with"
              + LOSS
              + ", changing source ports and switches to and from background mode",
          "clients",
          dead);
      claims.atLeast("clients asked to beat more often at" + LOSS, 90, "%", 100.0 * told / CLIENTS);
    } finally {
      clients.forEach(Phial::abandon);
      for (LossyRelay relay : relays) {
        relay.close();
      }
    }
  }

  private static void disturb(List<Phial> clients, List<LossyRelay> relays) throws Exception {
    // Use the total: at any moment some clients are re-registering after several lost acks.
    Poll.Question registered =
        () -> clients.stream().allMatch(client -> client.status().registrations() > 0);
    assertTrue(Poll.until(Program.LIMIT, registered), "not all clients registered");
    for (int turn = 0; turn < 15; turn++) {
      Thread.sleep(5_000);
      relays.forEach(LossyRelay::rebind);
      for (int i = turn % 4; i < CLIENTS; i += 4) {
        clients.get(i).background(turn % 8 < 4);
      }
    }
    // From here on, only packet loss affects the interval.
    clients.forEach(client -> client.background(false));
    Thread.sleep(45_000);
  }
}
