package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.detectors.DetectorKind.CLASSIC;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** The scores on one trace. A curve is one detector's scores at ascending thresholds. */
record Curves(List<Score> scores) {
  /** The thresholds at which mistakes are compared with 10^-phi. */
  static final double[] PROMISES = {2, 3, 4};

  private static final int FINER = 10;

  /** Returns one detector's curve. */
  Curves of(DetectorKind kind) {
    return new Curves(scores.stream().filter(s -> s.detector().equals(kind.label())).toList());
  }

  /** Returns the curves of all detectors but Phial's. */
  Curves classic() {
    return new Curves(CLASSIC.stream().flatMap(kind -> of(kind).scores.stream()).toList());
  }

  /** Returns the score at exactly this threshold. */
  Optional<Score> at(double threshold) {
    return scores.stream().filter(score -> score.threshold() == threshold).findFirst();
  }

  /**
   * Returns the setting with the lowest mean detection time within this mistake rate. This tunes
   * the detector in hindsight.
   */
  Optional<Score> soonest(double mistakeRate) {
    return scores.stream()
        .filter(score -> score.mistakeRate() <= mistakeRate)
        .min(Comparator.comparingDouble(Score::detectionMeanMs));
  }

  /**
   * Returns finer thresholds just below the best one of a curve. When the loss rate is close to the
   * mistake rate, a change of 0.01 decides whether the detector waits for another beat.
   */
  DoubleStream finer(double mistakeRate) {
    int soonest = soonest(mistakeRate).map(scores::indexOf).orElse(0);
    if (soonest == 0) {
      return DoubleStream.empty();
    }
    double from = scores.get(soonest - 1).threshold();
    double step = (scores.get(soonest).threshold() - from) / FINER;
    return IntStream.range(1, FINER).mapToDouble(i -> from + i * step);
  }
}
