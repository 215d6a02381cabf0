package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.SenderClock.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class EvaluatorTest {
  private static final long MILLI = 1_000_000L;

  private static void add(Evaluator evaluator, long sequence, long sentMillis, long arrivedMillis) {
    evaluator.accept(new Beat(0, sequence, sentMillis * MILLI, arrivedMillis * MILLI, SECOND));
  }

  @Test
  void shouldMeasureAsChenDefinesIt() {
    Evaluator evaluator = Evaluator.of(DetectorKind.FIXED, 1.5, 3);
    add(evaluator, 1, 1_000, 1_010);
    add(evaluator, 2, 2_000, 2_010);
    add(evaluator, 4, 4_000, 4_210); // a gap of 2.2 s: 0.7 s too long
    add(evaluator, 3, 3_000, 4_300); // stale
    add(evaluator, 5, 5_000, 5_010);
    List<Score> scores = evaluator.scores("t");
    Score first = scores.get(0);
    assertThat(first.beats()).isEqualTo(3);
    assertThat(first.mistakes()).isEqualTo(1);
    assertThat(first.mistakeRate()).isCloseTo(1 / 3.0, within(1e-12));
    assertThat(first.mistakeDurationMeanMs()).isCloseTo(700, within(1e-6));
    assertThat(first.queryAccuracy()).isCloseTo(1 - 700 / 4_000.0, within(1e-9));
    // Crashes right after the beats 2, 4 and 5 were sent: 1.51 s, 1.71 s, 1.51 s.
    assertThat(first.detectionMeanMs()).isCloseTo(4_730 / 3.0, within(1e-6));
    assertThat(first.detectionWorstMs()).isCloseTo(1_710, within(1e-6));
    assertThat(first.detectionP99Ms()).isCloseTo(1_710, within(1_710 * 0.016));
    assertThat(scores.get(1).mistakes()).isZero();
    assertThat(scores.get(1).queryAccuracy()).isEqualTo(1);
  }

  @Test
  void shouldFindAQuantileWithinItsBin() {
    DetectorStatistics statistics = new DetectorStatistics(1);
    assertThat(statistics.score("t", "d", 0, 0).detectionP99Ms()).isZero();
    LongStream.rangeClosed(1, 2_000).forEach(n -> statistics.crash(n * 1e6));
    assertThat(statistics.score("t", "d", 0, 0).detectionP99Ms()).isBetween(1_980.0, 1_999.0);
  }
}
