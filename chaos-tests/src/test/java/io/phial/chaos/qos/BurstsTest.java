package io.phial.chaos.qos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BurstsTest {
  @ParameterizedTest
  @EnumSource(names = {"BURSTS", "PAUSES"})
  void shouldNotDetectMuchLaterAfterABurst(TraceKind kind) {
    // Deadlines also vary while a cohort is young, which this test is not about.
    for (Score score : kind.generate(1, 200_000).phialScores(sequence -> sequence >= 500, 3, 4)) {
      assertThat(score.detectionWorstMs() / score.detectionMeanMs()).isBetween(1.0, 1.5);
    }
  }
}
