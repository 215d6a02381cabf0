package io.phial.chaos.sim;

import static io.phial.chaos.prove.Claims.median;
import static io.phial.chaos.sim.Scheduler.SECOND;
import static io.phial.core.member.MemberState.ALIVE;
import static io.phial.core.member.MemberState.DEAD;
import static io.phial.core.member.MemberState.SUSPECT;
import static io.phial.core.member.MemberState.UNREACHABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.OperatingSystemMXBean;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.chaos.sim.Network.Profile;
import io.phial.chaos.sim.Network.Rule;
import io.phial.chaos.sim.SimCluster.Detection;
import io.phial.chaos.sim.SimCluster.Verdict;
import io.phial.core.member.MemberOptions;
import io.phial.core.member.PerformanceForecast;
import io.phial.harness.Cluster;
import io.phial.harness.Tool;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Claims about simulated clusters. Timings use virtual time and are exact. */
@ClaimSuite
@Tag("membership")
class SimClaims {
  private static final MemberOptions DEFAULTS = MemberOptions.defaults();
  private static final double YEAR_SECONDS = 365.25 * 86_400;
  private static final int LARGE_HEAP_GIGABYTES = 7;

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

  private static <T> List<T> perSeed(Claims claims, int seeds, LongFunction<T> run) {
    return LongStream.range(0, seeds)
        .parallel()
        .mapToObj(i -> run.apply(claims.seed() + i))
        .toList();
  }

  @Test
  void randomFaults(Claims claims) {
    int seeds = claims.isQuick() ? 12 : 1_000;
    var results = perSeed(claims, seeds, seed -> new RandomRun(seed, 5, 50, null).play());
    int violations = results.stream().mapToInt(result -> result.violations().size()).sum();
    int falseDeaths = results.stream().mapToInt(RandomRun.Result::falseDeaths).sum();
    String text = "simulated: " + seeds + " seeds with 5 to 50 nodes, ";
    claims.none(text + "invariant violations", "violations", violations);
    claims.none(text + "false DEAD verdicts", "verdicts", falseDeaths);
  }

  private static Detection hang(long seed, int nodes) {
    SimCluster cluster = SimCluster.stable(seed, nodes);
    return cluster.hang(cluster.any(), 9);
  }

  @Test
  void hungNode(Claims claims) {
    List<Integer> sizes = claims.isQuick() ? List.of(5, 50) : List.of(5, 50, 500);
    double[] unreachable = new double[sizes.size()];
    double[] dead = new double[sizes.size()];
    for (int i = 0; i < sizes.size(); i++) {
      int nodes = sizes.get(i);
      // Beats are half a second apart, so fewer seeds would make the median noisy.
      var hangs = perSeed(claims, claims.isQuick() ? 61 : 41, seed -> hang(seed, nodes));
      unreachable[i] = median(hangs.stream().mapToDouble(Detection::unreachableMillis));
      dead[i] = median(hangs.stream().mapToDouble(Detection::deadMillis));
      String text = "simulated: hung node in a cluster of " + nodes;
      String byAll = " by all survivors, median";
      claims.atMost(text + " marked UNREACHABLE" + byAll, 1_500, "ms", unreachable[i]);
      claims.atMost(text + " declared DEAD" + byAll, 5_000, "ms", dead[i]);
    }
    int last = sizes.size() - 1;
    double ratio = Math.max(unreachable[last] / unreachable[0], dead[last] / dead[0]);
    String text = "simulated: increase in time to UNREACHABLE and to DEAD from 5 nodes to ";
    claims.atMost(text + sizes.get(last), 15, "%", 100 * (ratio - 1));
  }

  @Test
  void traffic(Claims claims) {
    double most = 0;
    double atTen = 0;
    double change = 0;
    for (int nodes :
        claims.isQuick() ? List.of(3, 5, 10, 50) : List.of(3, 5, 10, 20, 50, 200, 500)) {
      double bytes = SimCluster.stable(claims.seed(), nodes).bytesPerSecond(20);
      most = Math.max(most, bytes);
      atTen = nodes == 10 ? bytes : atTen;
      change = nodes > 10 ? Math.max(change, errorPercent(bytes, atTen)) : change;
    }
    String text = "simulated: gossip traffic per node, including headers and encryption overhead";
    claims.atMost(text, 640, "B/s", most);
    text = "simulated: change in gossip traffic per node as the cluster grows beyond 10 nodes";
    claims.atMost(text, 20, "%", change);
  }

  /** Every node tracks every other, so this runs {@link #main} in a JVM with a large heap. */
  @Test
  @Tag(ClaimSuite.SLOW)
  void largeCluster(Claims claims) throws Exception {
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    assumeTrue(
        system.getTotalMemorySize() >> 30 > LARGE_HEAP_GIGABYTES,
        "the simulation needs a heap of " + LARGE_HEAP_GIGABYTES + " GB");
    List<String> args = List.of(Long.toString(claims.seed()), "5000");
    List<String> command = new ArrayList<>(Cluster.javaCommand(SimClaims.class, args));
    command.addAll(1, List.of("-Xmx" + LARGE_HEAP_GIGABYTES + "g", "-XX:+UseParallelGC"));
    Tool.Result result = Tool.attempt(Duration.ofHours(1), command);
    assertEquals(0, result.exitCode(), "the simulation failed: " + result.output());
    String text =
        "simulated: nodes in a cluster of 5,000 that have not declared a hung node DEAD after 30 s";
    claims.atMost(text, 0, "nodes", Integer.parseInt(result.output().strip()));
  }

  /** Takes a seed and a cluster size, and prints how many nodes miss a hang of 30 s. */
  public static void main(String[] args) {
    SimCluster cluster = SimCluster.stable(Long.parseLong(args[0]), Integer.parseInt(args[1]));
    cluster.run(15);
    System.out.println(cluster.hang(cluster.any(), 30).unaware().size());
  }

  @Test
  void lastingFaults(Claims claims) {
    int minutes = claims.isQuick() ? 2 : 60;
    List<Long> deaths =
        LASTING_FAULTS.parallelStream()
            .map(f -> f.falseDeaths(claims.seed(), minutes * 60))
            .toList();
    String text = "simulated: DEAD verdicts for healthy nodes in " + minutes + " minutes with ";
    for (int i = 0; i < deaths.size(); i++) {
      claims.none(text + LASTING_FAULTS.get(i).text, "verdicts", deaths.get(i));
    }
  }

  /** Counts the other nodes whose latest verdict about the subject is not as expected. */
  private static long dissenters(SimCluster cluster, SimNode subject, Predicate<Verdict> expected) {
    Map<SimNode, Boolean> agrees = new HashMap<>();
    for (Verdict verdict : cluster.verdicts) {
      if (verdict.subject() == subject) {
        agrees.put(verdict.observer(), expected.test(verdict));
      }
    }
    return cluster.allBut(subject).stream().filter(n -> !agrees.getOrDefault(n, false)).count();
  }

  @Test
  void lossBothWays(Claims claims) {
    long unaware = 0;
    long evictions = 0;
    for (int i = 0; i < 5; i++) {
      SimCluster cluster = SimCluster.stable(claims.seed() + i, 5 + 5 * i);
      SimNode victim = cluster.any();
      cluster.network.rules.add(Rule.loss(0.8, (from, to) -> from == victim || to == victim));
      cluster.run(60);
      unaware += dissenters(cluster, victim, v -> v.is(UNREACHABLE, DEAD));
      evictions += cluster.count(v -> v.observer() == victim && v.is(DEAD));
    }
    String text = "simulated: peers that still consider a node reachable after a minute of";
    claims.none(text + " 80 % loss each way", "nodes", unaware);
    text = "simulated: DEAD verdicts issued by a node with 80 % loss each way";
    claims.none(text, "verdicts", evictions);
  }

  @Test
  void longPause(Claims claims) {
    int runs = claims.isQuick() ? 11 : 31;
    long evictions = 0;
    double rejoined = 0;
    double[] first = new double[runs];
    double[] second = new double[runs];
    for (int i = 0; i < runs; i++) {
      SimCluster cluster = SimCluster.stable(claims.seed() + i, 5 + i % 3 * 5);
      SimNode victim = cluster.any();
      long before = victim.membership.incarnation();
      first[i] = cluster.hang(victim, 45).unreachableMillis();
      cluster.run(15);
      long after = victim.membership.incarnation();
      Predicate<Verdict> isBack = v -> v.is(ALIVE) && v.event().incarnation() == after;
      rejoined += after > before && dissenters(cluster, victim, isBack) == 0 ? 1 : 0;
      second[i] = cluster.hang(victim, 9).unreachableMillis();
      evictions += cluster.count(v -> v.observer() == victim && v.is(DEAD));
    }
    String text = "simulated: DEAD verdicts issued by a node that resumes after a 45 s pause";
    claims.none(text, "verdicts", evictions);
    text = "simulated: share of nodes that rejoin all peers with a new incarnation";
    claims.exactly(text + " after a 45 s pause", 1, "of 1", rejoined / runs);
    double ratio = median(DoubleStream.of(second)) / median(DoubleStream.of(first));
    text = "simulated: median time to UNREACHABLE after an earlier 45 s hang,";
    claims.atMost(text + " relative to that first hang", 1.15, "times", ratio);
  }

  @Test
  void predictedTimes(Claims claims) {
    double unreachable = 0;
    double dead = 0;
    for (double loss : List.of(0.0, 0.01, 0.1)) {
      var unreachableMillis = new DoubleSummaryStatistics();
      var deadMillis = new DoubleSummaryStatistics();
      for (int i = 0; i < (claims.isQuick() ? 4 : 30); i++) {
        var cluster = new SimCluster(claims.seed() + i, DEFAULTS, Profile.lan(loss), 1).form(20);
        for (int round = 0; round < 3; round++) {
          Detection hang = cluster.hang(cluster.any(), 12);
          unreachableMillis.accept(hang.unreachableMillis());
          deadMillis.accept(hang.deadMillis());
          cluster.run(20 + cluster.random.nextDouble());
        }
      }
      PerformanceForecast forecast = PerformanceForecast.of(20, DEFAULTS, loss);
      double error =
          errorPercent(forecast.expectedUnreachableMillis(), unreachableMillis.getAverage());
      unreachable = Math.max(unreachable, error);
      dead = Math.max(dead, errorPercent(forecast.expectedDeadMillis(), deadMillis.getAverage()));
    }
    claims.atMost("simulated: error in the predicted time to UNREACHABLE", 20, "%", unreachable);
    claims.atMost("simulated: error in the predicted time to DEAD", 20, "%", dead);
  }

  @Test
  void predictedTraffic(Claims claims) {
    double worst = 0;
    for (int nodes : List.of(3, 5, 50)) {
      double predicted = PerformanceForecast.of(nodes, DEFAULTS, 0).bytesPerSecondPerNode();
      double measured = SimCluster.stable(claims.seed(), nodes).bytesPerSecond(20);
      worst = Math.max(worst, errorPercent(predicted, measured));
    }
    claims.atMost("simulated: error in the predicted gossip traffic", 20, "%", worst);
  }

  @Test
  void predictedSuspicions(Claims claims) {
    int predicted = 600; // for a statistical error of about 4 %
    double worst = 0;
    for (double loss : claims.isQuick() ? List.of(0.1) : List.of(0.01, 0.05, 0.1, 0.2)) {
      double perYear = PerformanceForecast.of(10, DEFAULTS, loss).mistakesPerYear();
      SimCluster cluster = runWithLoss(claims, DEFAULTS, loss, predicted * YEAR_SECONDS / perYear);
      worst = Math.max(worst, errorPercent(predicted, (double) cluster.count(v -> v.is(SUSPECT))));
    }
    String text = "simulated: error in the predicted false suspicions per year at ";
    claims.atMost(text + (claims.isQuick() ? "10 % loss" : "1 to 20 % loss"), 20, "%", worst);
  }

  /** The default thresholds give no false UNREACHABLE verdicts, so this lowers them. */
  @Test
  void predictedUnreachable(Claims claims) {
    long tick = DEFAULTS.tickNanos();
    var options =
        new MemberOptions(
            tick, DEFAULTS.intervalNanos(), DEFAULTS.observers(), 1, 2, DEFAULTS.stabilityNanos());
    double seconds = claims.isQuick() ? 900 : 7_200;
    int count = 0;
    Map<SimNode, Long> lastNanos = new HashMap<>();
    for (Verdict verdict : runWithLoss(claims, options, 0.3, seconds).verdicts) {
      if (verdict.is(UNREACHABLE)) {
        // The verdict spreads by gossip, so reports within a second count once.
        Long last = lastNanos.put(verdict.subject(), verdict.atNanos());
        count += last == null || verdict.atNanos() - last >= SECOND ? 1 : 0;
      }
    }
    double perYearMax = PerformanceForecast.of(10, options, 0.3).unreachablePerYearMax();
    String text = "simulated: false UNREACHABLE verdicts with phi thresholds 1 and 2 at 30 % loss,";
    double ratio = count * YEAR_SECONDS / seconds / perYearMax;
    claims.atMost(text + " relative to the predicted maximum", 1, "times", ratio);
  }

  /** Runs ten nodes. They first learn the loss for an hour, whose verdicts are discarded. */
  private static SimCluster runWithLoss(
      Claims claims, MemberOptions options, double loss, double seconds) {
    SimCluster cluster = new SimCluster(claims.seed(), options, Profile.lan(loss), 1).form(10);
    cluster.run(3_600);
    cluster.verdicts.clear();
    cluster.run(seconds);
    return cluster;
  }

  private static double errorPercent(double value, double reference) {
    return 100 * Math.abs(value - reference) / reference;
  }
}
