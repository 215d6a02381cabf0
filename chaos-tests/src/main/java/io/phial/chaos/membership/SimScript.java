package io.phial.chaos.membership;

import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.sim.Hardship;
import io.phial.chaos.sim.LargeTrial;
import io.phial.chaos.sim.PlanTrials;
import io.phial.chaos.sim.Trials;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Measures the claims about whole clusters in virtual time. */
final class SimScript {
  private static final int NODES_MIN = 5;
  private static final int NODES_MAX = 50;

  /** This sample size gives a statistical error of about 4 %. */
  private static final int MISTAKES = 600;

  private final Plan plan;
  private final Ledger ledger;
  private final SimClaims claims;
  private long sinceNanos;

  SimScript(Plan plan, Ledger ledger) {
    this.plan = plan;
    this.ledger = ledger;
    claims = new SimClaims(plan);
  }

  static int seeds(Plan plan) {
    return plan.quick() ? 12 : 1_000;
  }

  static int enduredSeconds(Plan plan) {
    return plan.quick() ? 120 : 3_600;
  }

  /** Runs each scenario once with the given seed. */
  void play(long seed) throws InterruptedException {
    sinceNanos = System.nanoTime();
    if (wants(claims.violations, claims.falseDead)) {
      sweep(seed);
    }
    List<Claim> hangs = new ArrayList<>(claims.unreachable.values());
    hangs.addAll(claims.dead.values());
    hangs.add(claims.growth);
    if (ledger.wants(hangs)) {
      hangs(seed);
    }
    if (wants(claims.bytes, claims.bytesGrowth)) {
      bytes(seed);
    }
    if (!plan.quick() && wants(claims.large)) {
      large(seed);
    }
    hardships(seed);
    if (wants(claims.cutOffUnseen, claims.cutOffDeclares)) {
      impaired(seed);
    }
    if (wants(claims.pauseEvicts, claims.pauseReturns, claims.pauseSlowdown)) {
      longPause(seed);
    }
    plan(seed);
  }

  private boolean wants(Claim... measured) {
    return ledger.wants(List.of(measured));
  }

  private void sweep(long seed) throws InterruptedException {
    int threads = Runtime.getRuntime().availableProcessors();
    Trials.Sweep sweep = Trials.sweep(seed, seeds(plan), NODES_MIN, NODES_MAX, threads);
    enter(claims.violations, sweep.violations());
    enter(claims.falseDead, sweep.falseDead());
  }

  private void plan(long seed) throws InterruptedException {
    if (wants(claims.planUnreachable, claims.planDead)) {
      PlanTrials.Times error = PlanTrials.times(seed, plan.quick() ? 4 : 30);
      enter(claims.planUnreachable, 100 * error.unreachable());
      enter(claims.planDead, 100 * error.dead());
    }
    if (wants(claims.planBytes)) {
      enter(claims.planBytes, 100 * PlanTrials.bytes(seed));
    }
    if (wants(claims.planMistakes)) {
      double worst = 0;
      for (double loss : plan.quick() ? new double[] {0.1} : new double[] {0.01, 0.05, 0.1, 0.2}) {
        worst = Math.max(worst, PlanTrials.mistakes(seed, loss, MISTAKES));
      }
      enter(claims.planMistakes, 100 * worst);
    }
    if (wants(claims.planMistakenVerdicts)) {
      enter(claims.planMistakenVerdicts, PlanTrials.unreachable(seed, plan.quick() ? 900 : 7_200));
    }
  }

  private void large(long seed) throws InterruptedException {
    try {
      enter(claims.large, LargeTrial.unaware(seed, SimClaims.LARGE_NODES));
    } catch (IOException e) {
      ledger.unmeasured(claims.large, AreaRun.sentence(e), took());
    }
  }

  private void hardships(long seed) throws InterruptedException {
    List<Hardship> all =
        claims.hardships.keySet().stream()
            .filter(hardship -> wants(claim(claims.hardships, hardship)))
            .toList();
    int[] wrong =
        all.stream()
            .parallel()
            .mapToInt(hardship -> Trials.endure(hardship, seed, enduredSeconds(plan)))
            .toArray();
    for (int i = 0; i < wrong.length; i++) {
      enter(claim(claims.hardships, all.get(i)), wrong[i]);
    }
  }

  private void hangs(long seed) throws InterruptedException {
    double growth = 0;
    Trials.Hang first = null;
    for (int nodes : plan.quick() ? SimClaims.HANG_NODES_QUICK : SimClaims.HANG_NODES) {
      // Beats are half a second apart, so fewer seeds would make the median noisy.
      int seeds = plan.quick() ? 61 : 41;
      Trials.Hang hang = Trials.hang(seed, nodes, seeds);
      enter(claim(claims.unreachable, nodes), hang.unreachableMillis());
      enter(claim(claims.dead, nodes), hang.deadMillis());
      first = first == null ? hang : first;
      growth =
          Math.max(
              hang.unreachableMillis() / first.unreachableMillis(),
              hang.deadMillis() / first.deadMillis());
    }
    enter(claims.growth, 100 * (growth - 1));
  }

  private static <K> Claim claim(Map<K, Claim> claims, K key) {
    Claim claim = claims.get(key);
    if (claim == null) {
      throw new IllegalStateException(key + " has no claim");
    }
    return claim;
  }

  private void bytes(long seed) throws InterruptedException {
    int[] sizes = plan.quick() ? new int[] {3, 5, 10, 50} : new int[] {3, 5, 10, 20, 50, 200, 500};
    double most = 0;
    double ten = 0;
    double change = 0;
    for (int nodes : sizes) {
      double measured = Trials.bytesPerSecond(seed, nodes);
      most = Math.max(most, measured);
      ten = nodes == 10 ? measured : ten;
      change = nodes > 10 ? Math.max(change, Math.abs(measured / ten - 1)) : change;
    }
    enter(claims.bytes, most);
    enter(claims.bytesGrowth, 100 * change);
  }

  private void impaired(long seed) throws InterruptedException {
    int unseen = 0;
    int declared = 0;
    for (int i = 0; i < 5; i++) {
      Trials.Impaired result = Trials.mostlyCutOff(seed + i, 5 + 5 * i);
      unseen += result.others() - result.unreachableAt();
      declared += result.declared();
    }
    enter(claims.cutOffUnseen, unseen);
    enter(claims.cutOffDeclares, declared);
  }

  private void longPause(long seed) throws InterruptedException {
    int runs = plan.quick() ? 11 : 31;
    int evicted = 0;
    double returned = 0;
    double[] first = new double[runs];
    double[] next = new double[runs];
    for (int i = 0; i < runs; i++) {
      Trials.LongPause pause = Trials.longPause(seed + i, 5 + i % 3 * 5);
      evicted += pause.evicted();
      returned += pause.returned();
      first[i] = pause.firstMillis();
      next[i] = pause.nextMillis();
    }
    enter(claims.pauseEvicts, evicted);
    enter(claims.pauseReturns, returned / runs);
    enter(claims.pauseSlowdown, median(next) / median(first));
  }

  private static double median(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[(sorted.length - 1) / 2];
  }

  private Duration took() {
    long since = sinceNanos;
    sinceNanos = System.nanoTime();
    return Duration.ofNanos(sinceNanos - since);
  }

  private void enter(Claim claim, double value) throws InterruptedException {
    ledger.measured(claim, value, took());
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }
}
