package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;
import static io.phial.membership.gossip.PeerState.DEAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.chaos.simulator.SimCluster.Detection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Claims about simulated clusters. Timings use virtual time and are exact. */
@ClaimSuite
class SimClaims {

  /**
   * A fault that never ends. Only the nodes that it impairs may be declared DEAD.
   *
   * @param start gets the cluster and a random node
   */
  record LastingFault(String text, int nodes, BiConsumer<SimCluster, SimNode> start) {
    long falseDeaths(long seed, double seconds) {
      SimCluster cluster = SimCluster.stable(seed, nodes);
      start.accept(cluster, cluster.any());
      cluster.run(seconds);
      return cluster.count(v -> v.is(DEAD) && v.subject().unimpairedNanos() >= 0);
    }
  }

  static final List<LastingFault> LASTING_FAULTS =
      List.of(
          new LastingFault(
              "30 % loss on all links",
              10, (cluster, node) -> cluster.network.rules.add(Rule.loss(0.3, (from, to) -> true))),
          inboundLoss(60),
          inboundLoss(80),
          flipFlop(true),
          flipFlop(false),
          new LastingFault(
              "CPU starvation on a machine that hosts a quarter of the nodes",
              12,
              (cluster, node) -> starve(cluster.nodes.subList(0, 3), cluster.random.split())),
          new LastingFault(
              "a random node pausing for 0.5 to 4 s every minute",
              10,
              (cluster, node) -> pauseEveryMinute(cluster, cluster.random.split())));

  private static LastingFault inboundLoss(int percent) {
    return new LastingFault(
        percent + " % inbound loss at one node",
        10,
        (cluster, node) -> {
          node.impair();
          cluster.network.rules.add(Rule.loss(percent / 100.0, (from, to) -> to == node));
        });
  }

  private static LastingFault flipFlop(boolean inbound) {
    return new LastingFault(
        (inbound ? "in" : "out") + "bound traffic of 1 % of the nodes blocked for 20 s every 40 s",
        100,
        (cluster, node) -> {
          node.impair();
          Network network = cluster.network;
          network.rules.add(network.flipFlop(20, (from, to) -> (inbound ? to : from) == node));
        });
  }

  private static void starve(List<SimNode> machine, SplittableRandom random) {
    machine.forEach(SimNode::impair);
    machine.forEach(node -> node.starve(random, Long.MAX_VALUE));
  }

  private static void pauseEveryMinute(SimCluster cluster, SplittableRandom random) {
    long atNanos = Scheduler.nanos(50 * random.nextDouble());
    long pauseNanos = Scheduler.nanos(0.5 + 3.5 * random.nextDouble());
    SimNode node = cluster.nodes.get(random.nextInt(cluster.nodes.size()));
    cluster.time.later(atNanos, () -> node.pause(pauseNanos));
    cluster.time.later(60 * SECOND, () -> pauseEveryMinute(cluster, random));
  }

  @Test
  @Tag("membership")
  @Tag(ClaimSuite.CAPACITY)
  void largeCluster(Claims claims) {
    measure(claims, 500, "500");
  }

  @Test
  @Tag("membership")
  @Tag(ClaimSuite.CAPACITY)
  @Tag(ClaimSuite.SLOW)
  void veryLargeCluster(Claims claims) {
    assumeTrue(
        Runtime.getRuntime().maxMemory() > 9L << 30, "25 million roster entries need java -Xmx12g");
    measure(claims, 5_000, "5,000");
  }

  private static void measure(Claims claims, int nodes, String size) {
    SimCluster cluster = SimCluster.stable(claims.seed(), nodes);
    claims.atMost(
        "simulated: gossip traffic for each of " + size + " nodes",
        640,
        "B/s",
        cluster.bytesPerSecond(20));
    Detection hang = cluster.hang(cluster.any(), 9);
    assertEquals(0, hang.unaware().size(), "nodes that missed the hang");
    claims.atMost(
        "simulated: hung node of " + size + " is DEAD everywhere", 6_000, "ms", hang.deadMillis());
  }

  @Test
  @Tag("network")
  void lastingFaults(Claims claims) {
    claims.none(
        "simulated: faults that make a healthy node DEAD (loss, flapping links, starvation, pauses)",
        "faults",
        LASTING_FAULTS.parallelStream()
            .filter(fault -> fault.falseDeaths(claims.seed(), 600) > 0)
            .map(LastingFault::text)
            .toList());
  }

  @Test
  @Tag("network")
  void promiseOfMembership(Claims claims) {
    claims.none(
        "simulated: runs of 200 that break the promise of membership while any share of 2 to 100 members fails",
        "runs",
        LongStream.range(claims.seed(), claims.seed() + 200)
            .parallel()
            .mapToObj(seed -> new MembershipPromise(seed, 2, 100, 0, null).play())
            .filter(result -> !result.violations().isEmpty())
            .map(result -> "seed " + result.seed() + ": " + result.violations())
            .toList());
  }
}
