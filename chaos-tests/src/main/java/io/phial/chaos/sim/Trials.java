package io.phial.chaos.sim;

import io.phial.core.member.MemberOptions;
import io.phial.core.member.MemberState;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Directed trials of whole clusters with the default settings; each gives plain numbers. */
public final class Trials {
  private static final MemberOptions DEFAULTS = MemberOptions.defaults();

  private Trials() {}

  /**
   * The outcome of many seeds.
   *
   * @param violations of invariants
   * @param falseDead wrong DEAD verdicts
   */
  public record Sweep(int violations, int falseDead) {}

  /**
   * Median times to detect a hang, in ms.
   *
   * @param unreachableMillis until all others report UNREACHABLE
   * @param deadMillis until all others report DEAD
   */
  public record Hang(double unreachableMillis, double deadMillis) {}

  /**
   * The result of impairing a node.
   *
   * @param others how many other nodes there were
   * @param unreachableAt how many others considered it UNREACHABLE or DEAD at the end
   * @param declared how many nodes it declared DEAD itself
   */
  public record Impaired(int others, int unreachableAt, int declared) {}

  /**
   * The result of a 45 s pause.
   *
   * @param evicted DEAD verdicts issued by the resumed node
   * @param returned 1 when it is ALIVE at all others with a higher incarnation
   * @param firstMillis until all others marked it UNREACHABLE
   * @param nextMillis the same when it hung again after its return
   */
  public record LongPause(int evicted, int returned, double firstMillis, double nextMillis) {}

  /** Random clusters with random faults. */
  public static Sweep sweep(long seed, int seeds, int nodesMin, int nodesMax, int threads)
      throws InterruptedException {
    List<SeedResult> results =
        SeedSweep.play(seed, seeds, nodesMin, nodesMax, DEFAULTS, threads, result -> {});
    return new Sweep(SweepReport.violations(results), SweepReport.falseDead(results));
  }

  /** One node of a calm cluster hangs. */
  public static Hang hang(long seed, int nodes, int seeds) {
    double[][] millis =
        IntStream.range(0, seeds)
            .parallel()
            .mapToObj(
                i -> {
                  Cluster cluster = Cluster.calm(seed + i, nodes, DEFAULTS, Climate.LAN);
                  HangTimer timer = cluster.hang(cluster.any(), 9);
                  return new double[] {timer.unreachableMillis(), timer.deadMillis()};
                })
            .toArray(double[][]::new);
    return new Hang(
        median(Arrays.stream(millis).mapToDouble(row -> row[0]).toArray()),
        median(Arrays.stream(millis).mapToDouble(row -> row[1]).toArray()));
  }

  /** Returns a node's send rate in a stable cluster, including headers and encryption overhead. */
  public static double bytesPerSecond(long seed, int nodes) {
    return Cluster.calm(seed, nodes, DEFAULTS, Climate.LAN).bytesPerSecond(20);
  }

  /** Runs for 30 s, pauses a node, and counts the nodes that declare it DEAD in the next 30 s. */
  static int large(long seed, int nodes) {
    Cluster cluster = Cluster.preloaded(seed, nodes, DEFAULTS, Climate.LAN);
    World world = cluster.world;
    world.run(30.0);
    SimNode victim = cluster.any();
    Set<SimNode> knowing = new HashSet<>();
    world.listen(
        (observer, event) -> {
          if (event.to() == MemberState.DEAD && event.node().id().equals(victim.id)) {
            knowing.add(observer);
          }
        });
    victim.impair();
    victim.pause();
    world.run(30.0);
    return knowing.size();
  }

  /**
   * Runs a cluster under a condition that must not evict healthy nodes.
   *
   * @return DEAD verdicts about nodes that are not impaired
   */
  public static int endure(Hardship hardship, long seed, double seconds) {
    Cluster cluster = Cluster.formed(seed, hardship.nodes(), DEFAULTS, Climate.LAN);
    Set<SimNode> impaired = hardship.begin(cluster, seconds);
    AtomicInteger wrong = new AtomicInteger();
    cluster.world.listen(
        (observer, event) -> {
          SimNode subject = cluster.world.node(event.node().id());
          if (event.to() == MemberState.DEAD && !impaired.contains(subject)) {
            wrong.incrementAndGet();
          }
        });
    cluster.world.run(seconds);
    return wrong.get();
  }

  /** Gives one node 80 % loss each way for a minute and reports how the others see it then. */
  public static Impaired mostlyCutOff(long seed, int nodes) {
    Cluster cluster = Cluster.formed(seed, nodes, DEFAULTS, Climate.LAN);
    SimNode victim = cluster.any();
    Set<SimNode> holding = new HashSet<>();
    AtomicInteger declared = new AtomicInteger();
    cluster.world.listen(
        (observer, event) -> {
          boolean about = event.node().id().equals(victim.id) && observer != victim;
          boolean silent = event.to() == MemberState.UNREACHABLE || event.to() == MemberState.DEAD;
          if (about && silent) {
            holding.add(observer);
          } else if (about) {
            holding.remove(observer);
          }
          if (observer == victim && event.to() == MemberState.DEAD) {
            declared.incrementAndGet();
          }
        });
    new Links(cluster.world).deafen(victim, 0.8, true).start().run();
    cluster.world.run(60.0);
    return new Impaired(nodes - 1, holding.size(), declared.get());
  }

  /** A pause of 45 s, the return, and the next hang. */
  public static LongPause longPause(long seed, int nodes) {
    Cluster cluster = Cluster.formed(seed, nodes, DEFAULTS, Climate.LAN);
    World world = cluster.world;
    SimNode victim = cluster.any();
    long before = victim.membership.incarnation();
    AtomicInteger evicted = new AtomicInteger();
    world.listen(
        (observer, event) -> {
          if (observer == victim && event.to() == MemberState.DEAD) {
            evicted.incrementAndGet();
          }
        });
    HangTimer first = cluster.hang(victim, 45);
    world.run(15.0);
    boolean returned = victim.membership.incarnation() > before;
    for (SimNode node : world.nodes()) {
      boolean alive =
          node == victim
              || (world.opinion(node, victim) == MemberState.ALIVE
                  && world.opinions().incarnation(node.index, victim.index)
                      == victim.membership.incarnation());
      returned &= alive;
    }
    HangTimer second = cluster.hang(victim, 9);
    return new LongPause(
        evicted.get(), returned ? 1 : 0, first.unreachableMillis(), second.unreachableMillis());
  }

  private static double median(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[(sorted.length - 1) / 2];
  }
}
