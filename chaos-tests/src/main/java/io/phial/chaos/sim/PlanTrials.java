package io.phial.chaos.sim;

import io.phial.core.member.MemberOptions;
import io.phial.core.member.MemberState;
import io.phial.core.member.PerformanceForecast;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Checks the formulas of {@link PerformanceForecast} against simulated clusters. */
public final class PlanTrials {
  private static final MemberOptions DEFAULTS = MemberOptions.defaults();
  private static final double YEAR_SECONDS = 365.25 * 86_400;

  /** Time for observers to learn the loss pattern, as they would in a long-running cluster. */
  private static final double LEARNING_SECONDS = 3_600;

  private static final int MISTAKEN_NODES = 10;

  private PlanTrials() {}

  /**
   * The largest relative error of planned times.
   *
   * @param unreachable of the time to UNREACHABLE
   * @param dead of the time to DEAD
   */
  public record Times(double unreachable, double dead) {}

  /** Times to detect a hang in clusters of 20 nodes, with and without loss. */
  public static Times times(long seed, int seeds) {
    double unreachable = 0;
    double dead = 0;
    for (double loss : new double[] {0, 0.01, 0.1}) {
      List<HangTimer> hangs = hangs(seed, seeds, Climate.LAN.withLoss(loss));
      PerformanceForecast plan = PerformanceForecast.of(20, DEFAULTS, loss);
      unreachable =
          Math.max(
              unreachable,
              error(plan.expectedUnreachableMillis(), mean(hangs, HangTimer::unreachableMillis)));
      dead = Math.max(dead, error(plan.expectedDeadMillis(), mean(hangs, HangTimer::deadMillis)));
    }
    return new Times(unreachable, dead);
  }

  private static List<HangTimer> hangs(long seed, int seeds, Climate climate) {
    List<HangTimer> timers = new ArrayList<>();
    for (int i = 0; i < seeds; i++) {
      Cluster cluster = Cluster.formed(seed + i, 20, DEFAULTS, climate);
      for (int hang = 0; hang < 3; hang++) {
        timers.add(cluster.hang(cluster.any(), 12));
        cluster.world.run(20 + cluster.world.random().nextDouble());
      }
    }
    return timers;
  }

  private static double mean(List<HangTimer> timers, ToDoubleFunction<HangTimer> of) {
    return timers.stream().mapToDouble(of).average().orElseThrow();
  }

  /** The largest relative error of planned bytes per second. */
  public static double bytes(long seed) {
    double worst = 0;
    for (int nodes : new int[] {3, 5, 50}) {
      double planned = PerformanceForecast.of(nodes, DEFAULTS, 0).bytesPerSecondPerNode();
      worst = Math.max(worst, error(planned, Trials.bytesPerSecond(seed, nodes)));
    }
    return worst;
  }

  /**
   * Returns the relative error of the predicted false suspicions per year.
   *
   * @param loss share of datagrams lost
   * @param expected the number of predicted mistakes to simulate; more reduces noise
   */
  public static double mistakes(long seed, double loss, int expected) {
    double planned = PerformanceForecast.of(MISTAKEN_NODES, DEFAULTS, loss).mistakesPerYear();
    double seconds = expected * YEAR_SECONDS / planned;
    int counted = count(seed, DEFAULTS, loss, seconds, MemberState.SUSPECT);
    return error(planned, counted * YEAR_SECONDS / seconds);
  }

  /**
   * Returns false UNREACHABLE verdicts relative to the predicted maximum. The defaults produce
   * none, so this uses phi thresholds 1 and 2 with 30 % loss.
   */
  public static double unreachable(long seed, double seconds) {
    MemberOptions hasty =
        new MemberOptions(
            DEFAULTS.tickNanos(),
            DEFAULTS.intervalNanos(),
            DEFAULTS.observers(),
            1,
            2,
            DEFAULTS.stabilityNanos());
    double most = PerformanceForecast.of(MISTAKEN_NODES, hasty, 0.3).unreachablePerYearMax();
    int counted = count(seed, hasty, 0.3, seconds, MemberState.UNREACHABLE);
    return counted * YEAR_SECONDS / seconds / most;
  }

  private static int count(
      long seed, MemberOptions options, double loss, double seconds, MemberState wrong) {
    Cluster cluster = Cluster.formed(seed, MISTAKEN_NODES, options, Climate.LAN.withLoss(loss));
    cluster.world.run(LEARNING_SECONDS);
    MistakeCounter counter = new MistakeCounter(cluster.world, wrong);
    cluster.world.listen(counter);
    cluster.world.run(seconds);
    return counter.count();
  }

  private static double error(double planned, double measured) {
    return Math.abs(planned - measured) / measured;
  }
}
