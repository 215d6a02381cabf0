package io.phial.chaos.benchmark.qos;

import io.phial.chaos.benchmark.detectors.Detector;
import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** One detector for each sender of a trace, scored at ascending thresholds in one pass. */
final class Evaluator {
  private static final class Client {
    final Detector detector;
    long intervalNanos;

    Client(Detector detector, long intervalNanos) {
      this.detector = detector;
      this.intervalNanos = intervalNanos;
    }

    long deadlineNanos(DetectorStatistics statistics) {
      return Math.max(detector.lastNanos(), detector.deadlineNanos(statistics.threshold));
    }
  }

  private final String name;
  private final DetectorKind.Fleet fleet;
  private final DetectorStatistics[] byThreshold;
  private final Map<Integer, Client> clients = new HashMap<>();
  private long beats;
  private double nanos;

  Evaluator(String name, DetectorKind.Fleet fleet, double... thresholds) {
    this.name = name;
    this.fleet = fleet;
    this.byThreshold =
        DoubleStream.of(thresholds)
            .mapToObj(DetectorStatistics::new)
            .toArray(DetectorStatistics[]::new);
  }

  static Evaluator of(DetectorKind kind, double... thresholds) {
    return new Evaluator(kind.label(), kind.fleet(), thresholds);
  }

  /** Takes the next beat of the trace. */
  void accept(Beat beat) {
    Client client = clients.get(beat.client());
    if (client == null) {
      long interval = beat.intervalNanos();
      client = new Client(fleet.detector(interval, beat.arrivedNanos()), interval);
      clients.put(beat.client(), client);
      learn(client, beat);
    } else if (client.detector.isFresh(beat.sequence())) {
      score(client, beat);
    }
  }

  private void score(Client client, Beat beat) {
    nanos += (double) (beat.arrivedNanos() - client.detector.lastNanos());
    for (DetectorStatistics statistics : byThreshold) {
      long since = client.deadlineNanos(statistics);
      if (since > beat.arrivedNanos()) {
        break; // higher thresholds are reached later still
      }
      statistics.mistake((double) (beat.arrivedNanos() - since));
    }
    learn(client, beat);
    beats++;
    for (DetectorStatistics statistics : byThreshold) {
      statistics.crash(
          (double) (client.detector.deadlineNanos(statistics.threshold) - beat.sentNanos()));
    }
  }

  private void learn(Client client, Beat beat) {
    client.detector.onBeat(beat.sequence(), beat.arrivedNanos());
    if (beat.intervalNanos() != client.intervalNanos) {
      client.intervalNanos = beat.intervalNanos();
      client.detector.onInterval(beat.intervalNanos());
    }
  }

  /** Returns one score for each threshold. */
  List<Score> scores(String trace) {
    return Stream.of(byThreshold)
        .map(statistics -> statistics.score(trace, name, beats, nanos))
        .toList();
  }
}
