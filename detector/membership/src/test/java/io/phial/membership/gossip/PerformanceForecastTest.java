package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PerformanceForecastTest {
  private final GossipOptions options = GossipOptions.defaults();

  @Test
  void shouldKeepBytesConstantBeyondTenNodes() {
    double ten =
        PerformanceForecast.of(10, options, 0, new SplittableRandom(1)).bytesPerSecondPerNode();
    double thousand =
        PerformanceForecast.of(1000, options, 0, new SplittableRandom(1)).bytesPerSecondPerNode();
    assertThat(thousand).isBetween(0.8 * ten, 1.2 * ten);
  }

  @Test
  void shouldDetectLaterAndErrMoreOftenWithLoss() {
    PerformanceForecast calm = PerformanceForecast.of(50, options, 0, new SplittableRandom(1));
    PerformanceForecast lossy = PerformanceForecast.of(50, options, 0.3, new SplittableRandom(1));
    assertThat(lossy.expectedUnreachableMillis()).isGreaterThan(calm.expectedUnreachableMillis());
    assertThat(calm.mistakesPerYear()).isZero();
    assertThat(lossy.mistakesPerYear()).isPositive();
    assertThat(lossy.unreachablePerYearMax()).isPositive().isLessThan(lossy.mistakesPerYear());
  }

  @Test
  void shouldCountMistakesByHand() {
    // 10 nodes, 4 observers each, 2 beats a second; at 0.1 % loss two lost in a row are enough.
    double beats = 10 * 2 * 365.25 * 86_400;
    PerformanceForecast plan = PerformanceForecast.of(10, options, 0.001, new SplittableRandom(1));
    assertThat(plan.mistakesPerYear()).isCloseTo(beats * 4 * 1e-6 * 0.999, withinPercentage(1));
    // Three of four observers must lose the same two beats, or two of three while one of the 16
    // observers of observers accuses. Some withdrawals get lost too.
    double standing = 1e-6 * 1.001;
    assertThat(plan.unreachablePerYearMax())
        .isCloseTo(beats * (4 + 16 * 3) * Math.pow(standing, 3), withinPercentage(3));
  }

  @Test
  void shouldPlanAboutAsManyMistakesAsPhiSays() {
    double beats = 10 * 2 * 365.25 * 86_400;
    double said = Math.pow(10, -options.suspectPhi());
    for (double loss : new double[] {0.07, 0.1, 0.2, 0.3}) {
      double gaps = beats * 4 * (1 - loss);
      assertThat(
              PerformanceForecast.of(10, options, loss, new SplittableRandom(1)).mistakesPerYear()
                  / gaps)
          .isBetween(said / 10, said);
    }
  }

  @Test
  void shouldNeverKillBySilenceInAClusterOfTwo() {
    assertThat(PerformanceForecast.of(2, options, 0, new SplittableRandom(1)).expectedDeadMillis())
        .isInfinite();
  }

  @Test
  void shouldRefuseWhatCannotBePlanned() {
    assertThatThrownBy(() -> PerformanceForecast.of(1, options, 0, new SplittableRandom(1)))
        .hasMessageStartingWith("nodes must");
    assertThatThrownBy(() -> PerformanceForecast.of(5, options, 0.6, new SplittableRandom(1)))
        .hasMessage("loss must be 0 to 0.5, was 0.6");
  }
}
