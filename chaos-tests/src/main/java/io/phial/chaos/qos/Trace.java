package io.phial.chaos.qos;

import static io.phial.chaos.detectors.DetectorKind.CALIBRATED_PHI;

import io.phial.chaos.detectors.DetectorKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.DoubleStream;

/** Beats that can be replayed any number of times. */
interface Trace {
  /** The name in every output. */
  String name();

  /** The usual interval between beats, for thresholds that are times. */
  long intervalNanos();

  /** Passes on all beats in the order of their arrival. */
  void replay(Consumer<Beat> sink);

  /** Replays the trace to evaluators in parallel. They share nothing, so results are repeatable. */
  default List<Score> scores(List<Evaluator> evaluators) {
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

  /** Scores Phial at these thresholds, on the beats whose sequence number passes the test. */
  default List<Score> phialScores(LongPredicate isScored, double... thresholds) {
    List<Evaluator> evaluators = Evaluator.of(CALIBRATED_PHI, thresholds);
    evaluators.forEach(evaluator -> evaluator.isScored = isScored);
    return scores(evaluators);
  }

  /** Returns evaluators that try these detectors at all their {@link Thresholds}. */
  default List<Evaluator> evaluators(List<DetectorKind> kinds) {
    return kinds.stream()
        .flatMap(kind -> Evaluator.of(kind, Thresholds.of(kind, intervalNanos() / 1e9)).stream())
        .toList();
  }

  /** Scores the evaluators, then Phial again at finer thresholds around these mistake rates. */
  default Curves sweep(List<Evaluator> evaluators, double... rates) {
    List<Score> scores = new ArrayList<>(scores(evaluators));
    DoubleStream finer =
        DoubleStream.of(rates).flatMap(new Curves(scores).of(CALIBRATED_PHI)::finer);
    scores.addAll(phialScores(sequence -> true, finer.distinct().toArray()));
    scores.sort(Comparator.comparing(Score::detector).thenComparingDouble(Score::threshold));
    return new Curves(scores);
  }
}
