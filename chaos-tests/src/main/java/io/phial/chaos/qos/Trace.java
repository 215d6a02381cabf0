package io.phial.chaos.qos;

import io.phial.chaos.detectors.DetectorKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/** Beats that can be replayed any number of times. */
interface Trace {
  /** The name in every output. */
  String name();

  /** The usual interval between beats, for thresholds that are times. */
  long intervalNanos();

  /** Passes on all beats in the order of their arrival. */
  void replay(Consumer<Beat> sink) throws IOException;

  /** Replays the trace to evaluators in parallel. They share nothing, so results are repeatable. */
  default List<Score> scores(List<Evaluator> evaluators) throws IOException {
    List<Beat> batch = new ArrayList<>();
    Runnable flush = () -> evaluators.parallelStream().forEach(one -> batch.forEach(one::accept));
    replay(
        beat -> {
          batch.add(beat);
          if (batch.size() == 1 << 16) {
            flush.run();
            batch.clear();
          }
        });
    flush.run();
    return evaluators.stream().flatMap(one -> one.scores(name()).stream()).toList();
  }

  /** Returns evaluators that try these detectors at all their {@link Thresholds}. */
  default List<Evaluator> evaluators(List<DetectorKind> kinds) {
    return kinds.stream()
        .flatMap(kind -> Evaluator.of(kind, Thresholds.of(kind, intervalNanos() / 1e9)).stream())
        .toList();
  }

  /**
   * Scores the evaluators, then Phial again at finer thresholds around these mistake rates. Sorts
   * the scores by trace part, detector and threshold.
   */
  default List<Score> sweep(List<Evaluator> evaluators, double... rates) throws IOException {
    List<Score> scores = new ArrayList<>(scores(evaluators));
    List<Score> own = Curves.of(DetectorKind.CALIBRATED_PHI, Curves.part(name(), scores));
    double[] finer = Curves.finer(own, rates);
    if (finer.length > 0) {
      scores.addAll(scores(Evaluator.of(DetectorKind.CALIBRATED_PHI, finer)));
    }
    return Curves.all(scores).stream()
        .flatMap(curve -> curve.stream().sorted(Comparator.comparingDouble(Score::threshold)))
        .toList();
  }
}
