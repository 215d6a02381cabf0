package io.phial.chaos.qos;

import io.phial.chaos.detectors.Detector;
import io.phial.chaos.detectors.DetectorKind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One detector for each sender of a trace, scored at ascending thresholds in one pass. */
final class Evaluator {
  private static final class Client {
    final Detector detector;
    long intervalNanos;
    @Nullable Long suspectSinceNanos;

    Client(Detector detector, long intervalNanos) {
      this.detector = detector;
      this.intervalNanos = intervalNanos;
    }

    long deadlineNanos(double threshold) {
      return Math.max(detector.lastNanos(), detector.deadlineNanos(threshold));
    }
  }

  /** The deadline that follows a given beat of a client. */
  private record Deadline(long atNanos, Client client, long sequence) {}

  /** A crash is simulated after every nth beat. More than 1 estimates the means faster. */
  int crashEvery = 1;

  /** Beats with a lower number are not scored. By default, the cold start counts. */
  long warmUpBeats = Long.MIN_VALUE;

  private final String name;
  private final DetectorKind.Fleet fleet;
  private final boolean isShared;
  private final double[] thresholds;
  private final Map<Integer, Client> clients = new HashMap<>();
  private final Map<String, Tally> tallies = new TreeMap<>();
  private final PriorityQueue<Deadline> deadlines =
      new PriorityQueue<>(Comparator.comparingLong(Deadline::atNanos));

  /**
   * Creates an evaluator.
   *
   * @param isShared true if the detectors share statistics; this allows only one threshold
   */
  Evaluator(String name, DetectorKind.Fleet fleet, boolean isShared, double... thresholds) {
    this.name = name;
    this.fleet = fleet;
    this.isShared = isShared;
    this.thresholds = thresholds.clone();
  }

  /** Phial needs one evaluator per threshold, because the threshold affects what it learns. */
  static List<Evaluator> of(DetectorKind kind, double... thresholds) {
    if (kind != DetectorKind.CALIBRATED_PHI) {
      return List.of(new Evaluator(kind.label(), kind.fleet(1), false, thresholds));
    }
    return Arrays.stream(thresholds)
        .mapToObj(phi -> new Evaluator(kind.label(), kind.fleet(phi), true, phi))
        .toList();
  }

  /** Takes the next beat of the trace. */
  void accept(Beat beat) {
    passDeadlines(beat.arrivedNanos());
    Client client = clients.get(beat.client());
    if (client == null) {
      long interval = beat.intervalNanos();
      client = new Client(fleet.detector(interval, beat.arrivedNanos()), interval);
      clients.put(beat.client(), client);
      learn(client, beat);
    } else if (client.detector.isFresh(beat.sequence())) {
      if (beat.sequence() < warmUpBeats) {
        learn(client, beat);
      } else {
        score(client, beat);
      }
    }
  }

  /**
   * Shared statistics can move a deadline while a client is silent, so each is rechecked when due,
   * as in a shard. Later statistics never revoke a suspicion.
   */
  private void passDeadlines(long nowNanos) {
    while (!deadlines.isEmpty() && deadlines.element().atNanos <= nowNanos) {
      Deadline due = deadlines.remove();
      if (due.sequence == due.client.detector.sequence()) {
        long moved = due.client.deadlineNanos(thresholds[0]);
        if (moved > due.atNanos) {
          deadlines.add(new Deadline(moved, due.client, due.sequence));
        } else {
          due.client.suspectSinceNanos = due.atNanos;
        }
      }
    }
  }

  private void score(Client client, Beat beat) {
    Tally tally = tallies.computeIfAbsent(beat.part(), part -> new Tally(thresholds.length));
    long now = beat.arrivedNanos();
    long beats = tally.beat(now - client.detector.lastNanos());
    for (int i = 0; i < thresholds.length; i++) {
      Long since = isShared ? client.suspectSinceNanos : (Long) client.deadlineNanos(thresholds[i]);
      if (since == null || now - since < 0) {
        break; // higher thresholds are reached later still
      }
      tally.mistake(i, now - since);
    }
    learn(client, beat);
    if (beats % crashEvery == 0) {
      tally.crash(i -> client.detector.deadlineNanos(thresholds[i]) - beat.sentNanos());
    }
  }

  private void learn(Client client, Beat beat) {
    client.detector.onBeat(beat.sequence(), beat.arrivedNanos());
    if (beat.intervalNanos() != client.intervalNanos) {
      client.intervalNanos = beat.intervalNanos();
      client.detector.onInterval(beat.intervalNanos());
    }
    if (isShared) {
      client.suspectSinceNanos = null;
      deadlines.add(new Deadline(client.deadlineNanos(thresholds[0]), client, beat.sequence()));
    }
  }

  /** One score for each threshold: of the whole trace, then of its parts if it has several. */
  List<Score> scores(String trace) {
    Tally whole = new Tally(thresholds.length);
    tallies.values().forEach(whole::addAll);
    Map<String, Tally> parts = new TreeMap<>(tallies);
    parts.put("", whole);
    List<Score> scores = new ArrayList<>();
    for (Map.Entry<String, Tally> part : parts.entrySet()) {
      for (int i = 0; i < thresholds.length; i++) {
        scores.add(part.getValue().score(trace + part.getKey(), name, thresholds[i], i));
      }
    }
    return scores;
  }
}
