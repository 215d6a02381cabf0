package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.SECOND;
import static io.phial.membership.MemberState.SUSPECT;
import static io.phial.membership.MemberState.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.sim.Network.Profile;
import io.phial.chaos.sim.SimCluster.Detection;
import io.phial.chaos.sim.SimCluster.Verdict;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PerformanceForecast;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Compares what {@code phial plan} predicts with simulated clusters. */
class ForecastTest {
  private static final GossipOptions DEFAULTS = GossipOptions.defaults();
  private static final double YEAR_SECONDS = 365.25 * 86_400;

  @Test
  void shouldPredictTimes() {
    double unreachable = 0;
    double dead = 0;
    for (double loss : List.of(0.0, 0.01, 0.1)) {
      var unreachableMillis = new DoubleSummaryStatistics();
      var deadMillis = new DoubleSummaryStatistics();
      // At 10 % loss, the means of single clusters differ by up to a half.
      int clusters = loss < 0.1 ? 2 : 12;
      for (int i = 0; i < clusters; i++) {
        var cluster = new SimCluster(1L + i, DEFAULTS, Profile.lan(loss), 1).form(20);
        cluster.run(300); // the forecast is for observers that have learned the loss
        for (int round = 0; round < 15; round++) {
          Detection hang = cluster.hang(cluster.any(), 12);
          unreachableMillis.accept(hang.unreachableMillis());
          deadMillis.accept(hang.deadMillis());
          cluster.run(20 + cluster.random.nextDouble());
        }
      }
      PerformanceForecast forecast =
          PerformanceForecast.of(20, DEFAULTS, loss, new SplittableRandom(1));
      double error =
          errorPercent(forecast.expectedUnreachableMillis(), unreachableMillis.getAverage());
      unreachable = Math.max(unreachable, error);
      dead = Math.max(dead, errorPercent(forecast.expectedDeadMillis(), deadMillis.getAverage()));
    }
    assertThat(unreachable).isLessThanOrEqualTo(20);
    assertThat(dead).isLessThanOrEqualTo(20);
  }

  @Test
  void shouldPredictTraffic() {
    double worst = 0;
    for (int nodes : List.of(3, 5, 50)) {
      double predicted =
          PerformanceForecast.of(nodes, DEFAULTS, 0, new SplittableRandom(1))
              .bytesPerSecondPerNode();
      double measured = SimCluster.stable(1L, nodes).bytesPerSecond(20);
      worst = Math.max(worst, errorPercent(predicted, measured));
    }
    assertThat(worst).isLessThanOrEqualTo(20);
  }

  @Test
  void shouldPredictSuspicions() {
    int predicted = 600; // for a statistical error of about 4 %
    double loss = 0.1;
    double perYear =
        PerformanceForecast.of(10, DEFAULTS, loss, new SplittableRandom(1)).mistakesPerYear();
    SimCluster cluster = runWithLoss(DEFAULTS, loss, predicted * YEAR_SECONDS / perYear);
    assertThat(errorPercent(predicted, (double) cluster.count(v -> v.is(SUSPECT))))
        .isLessThanOrEqualTo(20);
  }

  /** The default thresholds give no false UNREACHABLE verdicts, so this lowers them. */
  @Test
  void shouldPredictUnreachable() {
    long tick = DEFAULTS.tickNanos();
    var options =
        new GossipOptions(
            tick, DEFAULTS.intervalNanos(), DEFAULTS.observers(), 1, 2, DEFAULTS.stabilityNanos());
    double seconds = 900;
    int count = 0;
    Map<SimNode, Long> lastNanos = new HashMap<>();
    for (Verdict verdict : runWithLoss(options, 0.3, seconds).verdicts) {
      if (verdict.is(UNREACHABLE)) {
        // The verdict spreads by gossip, so reports within a second count once.
        Long last = lastNanos.put(verdict.subject(), verdict.atNanos());
        count += last == null || verdict.atNanos() - last >= SECOND ? 1 : 0;
      }
    }
    double perYearMax =
        PerformanceForecast.of(10, options, 0.3, new SplittableRandom(1)).unreachablePerYearMax();

    double ratio = count * YEAR_SECONDS / seconds / perYearMax;
    assertThat(ratio).isLessThanOrEqualTo(1);
  }

  /** Runs ten nodes. They first learn the loss for an hour, whose verdicts are discarded. */
  private static SimCluster runWithLoss(GossipOptions options, double loss, double seconds) {
    SimCluster cluster = new SimCluster(1L, options, Profile.lan(loss), 1).form(10);
    cluster.run(3_600);
    cluster.verdicts.clear();
    cluster.run(seconds);
    return cluster;
  }

  private static double errorPercent(double value, double reference) {
    return 100 * Math.abs(value - reference) / reference;
  }
}
