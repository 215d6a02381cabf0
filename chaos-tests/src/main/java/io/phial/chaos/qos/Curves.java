package io.phial.chaos.qos;

import io.phial.chaos.detectors.DetectorKind;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Queries on scores. A curve is one detector's scores across thresholds, for one trace. */
final class Curves {
  /** The thresholds at which calibration is checked. */
  static final double[] PROMISES = {2, 3, 4};

  private static final int FINER = 10;

  private Curves() {}

  /**
   * Returns the setting with the lowest mean detection time within this mistake rate. This tunes
   * the detector in hindsight.
   */
  static Optional<Score> soonest(List<Score> curve, double mistakeRate) {
    return curve.stream()
        .filter(score -> score.mistakeRate() <= mistakeRate)
        .min(Comparator.comparingDouble(Score::detectionMeanMs));
  }

  /**
   * Returns finer thresholds just below the best one for each mistake rate. When the loss rate is
   * close to the mistake rate, a change of 0.01 decides whether the detector waits for another
   * beat.
   */
  static double[] finer(List<Score> ascending, double[] mistakeRates) {
    DoubleStream finer = DoubleStream.empty();
    for (double rate : mistakeRates) {
      int soonest = soonest(ascending, rate).map(ascending::indexOf).orElse(0);
      if (soonest > 0) {
        double from = ascending.get(soonest - 1).threshold();
        double step = (ascending.get(soonest).threshold() - from) / FINER;
        DoubleStream between = IntStream.range(1, FINER).mapToDouble(i -> from + i * step);
        finer = DoubleStream.concat(finer, between);
      }
    }
    return finer.distinct().sorted().toArray();
  }

  /** Groups scores, keeping their order. */
  static Collection<List<Score>> grouped(List<Score> scores, Function<Score, String> key) {
    return scores.stream()
        .collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  /** Returns the scores of each trace part and detector. */
  static List<List<Score>> all(List<Score> scores) {
    return grouped(scores, Score::trace).stream()
        .flatMap(part -> grouped(part, Score::detector).stream())
        .toList();
  }

  /** Returns the scores of one trace part. */
  static List<Score> part(String name, List<Score> scores) {
    return scores.stream().filter(score -> score.trace().equals(name)).toList();
  }

  static <T> double max(List<T> items, ToDoubleFunction<T> value) {
    return items.stream().mapToDouble(value).max().orElseThrow();
  }

  /** Returns one detector's scores. */
  static List<Score> of(DetectorKind kind, List<Score> scores) {
    return scores.stream().filter(score -> score.detector().equals(kind.label())).toList();
  }

  /** Returns the fastest setting of any detector but Phial's within this mistake rate. */
  static Optional<Score> bestRival(List<Score> scores, double mistakeRate) {
    String own = DetectorKind.CALIBRATED_PHI.label();
    return soonest(scores.stream().filter(s -> !s.detector().equals(own)).toList(), mistakeRate);
  }

  /** Returns the number of mistakes that a score's threshold promises as a phi. */
  static double promised(Score score) {
    return score.beats() * Math.pow(10, -score.threshold());
  }

  /** The score at exactly this threshold. */
  static Optional<Score> at(List<Score> curve, double threshold) {
    return curve.stream().filter(score -> score.threshold() == threshold).findFirst();
  }

  /** True when this detector's threshold is a phi. */
  static boolean isPhi(String detector) {
    return detector.endsWith("-phi");
  }

  /** Returns -log10 of the mistake rate. Zero mistakes count as half a mistake. */
  static double observedPhi(Score score) {
    return -Math.log10(Math.max(0.5, (double) score.mistakes()) / Math.max(1, score.beats()));
  }
}
