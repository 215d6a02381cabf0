package io.phial.chaos.membership;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.chaos.sim.Hardship;
import io.phial.chaos.sim.LargeTrial;
import io.phial.chaos.sim.PlanTrials;
import io.phial.chaos.sim.Trials;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Claims about simulated clusters. Timings use virtual time and are exact. */
@ClaimSuite
@Tag("membership")
class SimClaims {
  /** This sample size gives a statistical error of about 4 %. */
  private static final int MISTAKES = 600;

  @Test
  void randomFaults(Claims claims) throws Exception {
    int seeds = claims.isQuick() ? 12 : 1_000;
    int threads = Runtime.getRuntime().availableProcessors();
    Trials.Sweep sweep = Trials.sweep(claims.seed(), seeds, 5, 50, threads);
    String text = "simulated: " + seeds + " seeds with 5 to 50 nodes, ";
    claims.none(text + "invariant violations", "violations", sweep.violations());
    claims.none(text + "false DEAD verdicts", "verdicts", sweep.falseDead());
  }

  @Test
  void hungNode(Claims claims) {
    List<Integer> sizes = claims.isQuick() ? List.of(5, 50) : List.of(5, 50, 500);
    List<Trials.Hang> hangs = new ArrayList<>();
    for (int nodes : sizes) {
      // Beats are half a second apart, so fewer seeds would make the median noisy.
      Trials.Hang hang = Trials.hang(claims.seed(), nodes, claims.isQuick() ? 61 : 41);
      String text =
          "simulated: hung node in a cluster of " + nodes + " %s by all survivors, median";
      claims.atMost(
          String.format(Locale.ROOT, text, "marked UNREACHABLE"),
          1_500,
          "ms",
          hang.unreachableMillis());
      claims.atMost(
          String.format(Locale.ROOT, text, "declared DEAD"), 5_000, "ms", hang.deadMillis());
      hangs.add(hang);
    }
    int last = sizes.size() - 1;
    double unreachable = hangs.get(last).unreachableMillis() / hangs.get(0).unreachableMillis();
    double dead = hangs.get(last).deadMillis() / hangs.get(0).deadMillis();
    String text = "simulated: increase in time to UNREACHABLE and to DEAD from 5 nodes to ";
    claims.atMost(text + sizes.get(last), 15, "%", 100 * (Math.max(unreachable, dead) - 1));
  }

  @Test
  void traffic(Claims claims) {
    double most = 0;
    double atTen = 0;
    double change = 0;
    for (int nodes :
        claims.isQuick() ? List.of(3, 5, 10, 50) : List.of(3, 5, 10, 20, 50, 200, 500)) {
      double bytes = Trials.bytesPerSecond(claims.seed(), nodes);
      most = Math.max(most, bytes);
      atTen = nodes == 10 ? bytes : atTen;
      change = nodes > 10 ? Math.max(change, Math.abs(bytes / atTen - 1)) : change;
    }
    String text = "simulated: gossip traffic per node, including headers and encryption overhead";
    claims.atMost(text, 640, "B/s", most);
    text = "simulated: change in gossip traffic per node as the cluster grows beyond 10 nodes";
    claims.atMost(text, 20, "%", 100 * change);
  }

  @Test
  @Tag(ClaimSuite.SLOW)
  void largeCluster(Claims claims) throws Exception {
    String text =
        "simulated: nodes in a cluster of 5,000 that have not declared a hung node DEAD after 30 s";
    claims.atMost(text, 0, "nodes", LargeTrial.unaware(claims.seed(), 5_000));
  }

  @Test
  void hardships(Claims claims) {
    int minutes = claims.isQuick() ? 2 : 60;
    List<Hardship> all = List.of(Hardship.values());
    int[] dead =
        all.parallelStream().mapToInt(h -> Trials.endure(h, claims.seed(), minutes * 60)).toArray();
    String text = "simulated: DEAD verdicts for healthy nodes in " + minutes + " minutes with ";
    for (int i = 0; i < dead.length; i++) {
      claims.none(text + all.get(i).text(), "verdicts", dead[i]);
    }
  }

  @Test
  void lossBothWays(Claims claims) {
    int unaware = 0;
    int dead = 0;
    for (int i = 0; i < 5; i++) {
      Trials.Impaired result = Trials.mostlyCutOff(claims.seed() + i, 5 + 5 * i);
      unaware += result.others() - result.unreachableAt();
      dead += result.declared();
    }
    String text = "simulated: peers that still consider a node reachable after a minute of";
    claims.none(text + " 80 % loss each way", "nodes", unaware);
    claims.none(
        "simulated: DEAD verdicts issued by a node with 80 % loss each way", "verdicts", dead);
  }

  @Test
  void longPause(Claims claims) {
    List<Trials.LongPause> runs =
        IntStream.range(0, claims.isQuick() ? 11 : 31)
            .mapToObj(i -> Trials.longPause(claims.seed() + i, 5 + i % 3 * 5))
            .toList();
    String text = "simulated: DEAD verdicts issued by a node that resumes after a 45 s pause";
    claims.none(text, "verdicts", runs.stream().mapToInt(Trials.LongPause::evicted).sum());
    double returned = runs.stream().mapToDouble(Trials.LongPause::returned).sum();
    text = "simulated: share of nodes that rejoin all peers with a new incarnation";
    claims.exactly(text + " after a 45 s pause", 1, "of 1", returned / runs.size());
    double first = median(runs.stream().mapToDouble(Trials.LongPause::firstMillis));
    double next = median(runs.stream().mapToDouble(Trials.LongPause::nextMillis));
    text = "simulated: median time to UNREACHABLE after an earlier 45 s hang,";
    claims.atMost(text + " relative to that first hang", 1.15, "times", next / first);
  }

  @Test
  void predictions(Claims claims) {
    String text = "simulated: error in the predicted ";
    PlanTrials.Times error = PlanTrials.times(claims.seed(), claims.isQuick() ? 4 : 30);
    claims.atMost(text + "time to UNREACHABLE", 20, "%", 100 * error.unreachable());
    claims.atMost(text + "time to DEAD", 20, "%", 100 * error.dead());
    claims.atMost(text + "gossip traffic", 20, "%", 100 * PlanTrials.bytes(claims.seed()));
    double worst = 0;
    for (double loss : claims.isQuick() ? List.of(0.1) : List.of(0.01, 0.05, 0.1, 0.2)) {
      worst = Math.max(worst, PlanTrials.mistakes(claims.seed(), loss, MISTAKES));
    }
    String losses = claims.isQuick() ? "10 % loss" : "1 to 20 % loss";
    claims.atMost(text + "false suspicions per year at " + losses, 20, "%", 100 * worst);
    text = "simulated: false UNREACHABLE verdicts with phi thresholds 1 and 2 at 30 % loss,";
    double ratio = PlanTrials.unreachable(claims.seed(), claims.isQuick() ? 900 : 7_200);
    claims.atMost(text + " relative to the predicted maximum", 1, "times", ratio);
  }

  static double median(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    return sorted[(sorted.length - 1) / 2];
  }
}
