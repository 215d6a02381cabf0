package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.detectors.DetectorKind.PHIAL;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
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
    replay(beat -> {
      batch.add(beat);
      if (batch.size() == 1 << 16) {
        flush.run();
        batch.clear();
      }
    });
    flush.run();
    return evaluators.stream().flatMap(one -> one.scores(name()).stream()).toList();
  }

  /** Scores Phial at these ascending thresholds. */
  default List<Score> phialScores(double... thresholds) {
    return scores(List.of(Evaluator.of(PHIAL, thresholds)));
  }

  /** Returns evaluators that try these detectors at all their {@link Thresholds}. */
  default List<Evaluator> evaluators(List<DetectorKind> kinds) {
    return kinds.stream()
        .map(kind -> Evaluator.of(kind, Thresholds.of(kind, intervalNanos() / 1e9)))
        .toList();
  }

  /** Scores the evaluators, then Phial again at finer thresholds around these mistake rates. */
  default Curves sweep(List<Evaluator> evaluators, double... rates) {
    List<Score> scores = new ArrayList<>(scores(evaluators));
    DoubleStream finer = DoubleStream.of(rates).flatMap(new Curves(scores).of(PHIAL)::finer);
    scores.addAll(phialScores(finer.distinct().sorted().toArray()));
    scores.sort(Comparator.comparing(Score::detector).thenComparingDouble(Score::threshold));
    return new Curves(scores);
  }
}
