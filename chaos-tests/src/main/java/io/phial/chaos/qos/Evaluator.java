package io.phial.chaos.qos;

import io.phial.chaos.detectors.Detector;
import io.phial.chaos.detectors.DetectorKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One detector for each sender of a trace, scored at ascending thresholds in one pass. */
final class Evaluator {
  private final String detector;
  private final DetectorKind.Fleet fleet;
  private final double[] thresholds;
  private final @Nullable Detector[] detectors;
  private final long[] lastSequence;
  private final long[] lastNanos;
  private final long[] intervalNanos;
  private final @Nullable Suspicions suspicions;
  private int crashEvery = 1;
  private long warmUpBeats = Long.MIN_VALUE;
  private final Map<Part, Tally> tallies = new EnumMap<>(Part.class);

  private Evaluator(
      String detector,
      DetectorKind.Fleet fleet,
      double[] thresholds,
      int clients,
      @Nullable Suspicions suspicions) {
    this.detector = detector;
    this.fleet = fleet;
    this.thresholds = thresholds.clone();
    this.detectors = new Detector[clients];
    this.lastSequence = new long[clients];
    this.lastNanos = new long[clients];
    this.intervalNanos = new long[clients];
    this.suspicions = suspicions;
  }

  /** Evaluates independent detectors at all thresholds in one pass. */
  static Evaluator ofEach(
      String detector, DetectorKind.Fleet fleet, double[] thresholds, int clients) {
    return new Evaluator(detector, fleet, thresholds, clients, null);
  }

  /** Evaluates detectors that share statistics, at a single threshold. */
  static Evaluator ofFleet(
      String detector, DetectorKind.Fleet fleet, double threshold, int clients) {
    double[] one = {threshold};
    return new Evaluator(detector, fleet, one, clients, new Suspicions(clients));
  }

  /**
   * Creates the evaluators for a sweep. The calibrated detector needs one per threshold, because
   * the threshold affects what it learns.
   */
  static List<Evaluator> of(DetectorKind kind, double[] thresholds, int clients) {
    List<Evaluator> evaluators = new ArrayList<>();
    if (kind == DetectorKind.CALIBRATED_PHI) {
      for (double threshold : thresholds) {
        evaluators.add(ofFleet(kind.label(), kind.fleet(threshold), threshold, clients));
      }
    } else {
      evaluators.add(ofEach(kind.label(), kind.fleet(1), thresholds, clients));
    }
    return evaluators;
  }

  /** Simulates a crash only after every nth beat, to estimate means faster. */
  Evaluator withCrashEvery(int beats) {
    crashEvery = beats;
    return this;
  }

  /** Leaves the first beats of each sender unscored. By default, the cold start counts. */
  Evaluator withWarmUp(int beats) {
    warmUpBeats = beats;
    return this;
  }

  /** Takes the next batch of the trace. */
  void accept(Beats batch) {
    for (int row = 0; row < batch.size(); row++) {
      if (suspicions != null) {
        suspicions.pass(batch.arrivedNanos[row], this::deadlineNanos);
      }
      Detector known = detectors[batch.client[row]];
      if (known == null) {
        first(batch, row);
      } else if (batch.sequence[row] > lastSequence[batch.client[row]]) {
        fresh(known, batch, row);
      }
    }
  }

  private void first(Beats batch, int row) {
    int client = batch.client[row];
    Detector detectorOfClient = fleet.detector(batch.intervalNanos[row], batch.arrivedNanos[row]);
    detectors[client] = detectorOfClient;
    intervalNanos[client] = batch.intervalNanos[row];
    take(detectorOfClient, batch, row);
  }

  private void fresh(Detector known, Beats batch, int row) {
    Part part = batch.part[row];
    if (batch.sequence[row] < warmUpBeats) {
      take(known, batch, row);
      return;
    }
    Tally tally = tallies.computeIfAbsent(part, p -> new Tally(thresholds.length));
    judge(known, tally, batch.client[row], batch.arrivedNanos[row]);
    take(known, batch, row);
    if (tally.beats() % crashEvery != 0) {
      return;
    }
    tally.crash();
    for (int i = 0; i < thresholds.length; i++) {
      tally.detection(i, (double) (known.deadlineNanos(thresholds[i]) - batch.sentNanos[row]));
    }
  }

  private void judge(Detector known, Tally tally, int client, long now) {
    long last = lastNanos[client];
    tally.beat(now - last);
    if (suspicions != null) {
      if (suspicions.isSuspect(client)) {
        tally.mistake(0, now - suspicions.sinceNanos(client));
      }
      return;
    }
    for (int i = 0; i < thresholds.length; i++) {
      long deadline = Math.max(last, known.deadlineNanos(thresholds[i]));
      if (now - deadline < 0) {
        return; // higher thresholds are reached later still
      }
      tally.mistake(i, now - deadline);
    }
  }

  /** Returns when a client becomes suspect, never earlier than its last beat. */
  private long deadlineNanos(int client) {
    Detector known = detectors[client];
    return known == null
        ? Long.MAX_VALUE
        : Math.max(lastNanos[client], known.deadlineNanos(thresholds[0]));
  }

  private void take(Detector known, Beats batch, int row) {
    int client = batch.client[row];
    long now = batch.arrivedNanos[row];
    known.onBeat(batch.sequence[row], now);
    if (batch.intervalNanos[row] != intervalNanos[client]) {
      intervalNanos[client] = batch.intervalNanos[row];
      known.onInterval(intervalNanos[client], now);
    }
    lastSequence[client] = batch.sequence[row];
    lastNanos[client] = now;
    if (suspicions != null) {
      suspicions.heard(client, deadlineNanos(client));
    }
  }

  /** One score for each threshold: of the whole trace, then of its parts if it has several. */
  List<Score> scores(String trace) {
    Tally whole = new Tally(thresholds.length);
    tallies.values().forEach(whole::addAll);
    List<Score> scores = new ArrayList<>();
    addScores(scores, trace, whole);
    tallies.forEach(
        (part, tally) -> {
          if (part != Part.STEADY) {
            addScores(scores, trace + part.suffix(), tally);
          }
        });
    return scores;
  }

  private void addScores(List<Score> scores, String trace, Tally tally) {
    for (int i = 0; i < thresholds.length; i++) {
      scores.add(tally.score(trace, detector, thresholds[i], i));
    }
  }
}
