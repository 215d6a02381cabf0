package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.phial.chaos.simulator.Network.Profile;
import io.phial.chaos.simulator.RandomFaults.Fault;
import io.phial.chaos.simulator.SimCluster.Detection;
import io.phial.membership.gossip.GossipOptions;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Draws a cluster, a network and a series of faults from a seed, and checks every invariant
 * throughout. Regression tests replay seeds, so keep the order of the random draws.
 */
final class GossipSimulation {
  private static final List<Profile> NETWORKS =
      List.of(
          Profile.LAN,
          Profile.LAN,
          new Profile("data-centre", 0.3, 0.5, 0.005, 0.001, 0.0005, 0.001, 1e7),
          new Profile("zones", 1, 1.5, 0.01, 0.005, 0.001, 0.005, 1e6),
          new Profile("wan", 20, 6, 0.02, 0.01, 0.002, 0.01, 1e6));

  /**
   * What a run measured.
   *
   * @param bytesPerSecond of a node without faults
   * @param bytesPerSecondMax the most that any node sent in any ten seconds
   */
  record Result(
      long seed,
      double unreachableMillis,
      double deadMillis,
      double bytesPerSecond,
      long bytesPerSecondMax,
      long events,
      int falseDeaths,
      List<String> violations) {}

  private final long seed;
  private final int size;
  private final SplittableRandom random;
  private final SplittableRandom longCrashes;
  private final SimCluster cluster;
  private final Invariants invariants;
  private final RandomFaults faults;

  /** Prepares a run that reports each event to {@code out}, unless that is null. */
  GossipSimulation(long seed, int nodesMin, int nodesMax, @Nullable Consumer<String> out) {
    this.seed = seed;
    random = new SplittableRandom(seed ^ 0x5EED5EED5EED5EEDL);
    longCrashes = new SplittableRandom(seed ^ 0x0ADDED0ADDED0ADDL);
    size = nodesMin + random.nextInt(nodesMax - nodesMin + 1);
    Profile network = NETWORKS.get(random.nextInt(NETWORKS.size()));
    int zones = 1 + random.nextInt(4);
    cluster = new SimCluster(seed, GossipOptions.defaults(), network, zones);
    cluster.out = out;
    invariants = new Invariants(cluster);
    faults = new RandomFaults(cluster, invariants, seed);
    cluster.log(
        "seed " + seed + ": " + size + " nodes, " + zones + " zones, network " + network.name());
  }

  Result play() {
    try {
      startNodes();
      double bytesPerSecond = cluster.bytesPerSecond(10);
      Detection hang = invariants.checkHang(cluster.nodes.get(random.nextInt(size)));
      cluster.run(8);
      for (int rounds = 2 + random.nextInt(4); rounds > 0; rounds--) {
        injectFaults();
      }
      cluster.run(60);
      // A false suspicion can occur at any moment, so allow a few seconds to refute it.
      for (int i = 0; i < 8 && !Invariants.viewErrors(cluster).isEmpty(); i++) {
        cluster.run(1);
      }
      invariants.checkViews();
      return new Result(
          seed,
          hang.unreachableMillis(),
          hang.deadMillis(),
          bytesPerSecond,
          invariants.bytesPerSecondMax,
          cluster.time.events(),
          invariants.falseDeaths,
          invariants.violations);
    } catch (RuntimeException e) {
      throw new IllegalStateException("seed " + seed + " aborted", e);
    }
  }

  /** Starts the nodes either together or staggered. */
  private void startNodes() {
    invariants.onFault("start of all nodes", false, true);
    long spreadNanos = random.nextBoolean() ? SECOND / 10 : 5 * SECOND;
    for (SimNode node : cluster.add(size)) {
      long nanos = random.nextLong(spreadNanos);
      node.impair();
      cluster.time.later(nanos, node::start);
      cluster.time.later(nanos, node::repair);
    }
    cluster.run(12);
    invariants.onFault("start of all nodes", false, false);
    cluster.run(8 + 8 * random.nextDouble());
  }

  /** Injects a fault, and sometimes a second one while it lasts. */
  private void injectFaults() {
    Fault first = faults.start(true);
    boolean overlaps = random.nextInt(3) == 0;
    cluster.run(0.5 + 20 * random.nextDouble() * random.nextDouble());
    if (overlaps) {
      Fault second = faults.start(false);
      cluster.run(0.5 + 12 * random.nextDouble());
      faults.end(second);
    }
    cluster.run(4 * random.nextDouble());
    if (first.crash() && longCrashes.nextBoolean()) {
      cluster.run(Invariants.CRASH_SECONDS_MAX + 1);
    }
    faults.end(first);
    cluster.run(random.nextBoolean() ? 25 : 12 * random.nextDouble());
  }
}
