package io.phial.chaos.qos;

import static io.phial.chaos.detectors.DetectorKind.CALIBRATED_PHI;

import io.phial.chaos.detectors.Detector;
import io.phial.chaos.detectors.DetectorKind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.LongPredicate;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** One detector for each sender of a trace, scored at ascending thresholds in one pass. */
final class Evaluator {
  private static final class Client {
    final Detector detector;
    long intervalNanos;
    long suspectSinceNanos = Long.MAX_VALUE;

    Client(Detector detector, long intervalNanos) {
      this.detector = detector;
      this.intervalNanos = intervalNanos;
    }

    long deadlineNanos(Tally tally) {
      return Math.max(detector.lastNanos(), detector.deadlineNanos(tally.threshold));
    }
  }

  /** The deadline that follows a given beat of a client. */
  private record Deadline(long atNanos, Client client, long sequence) {}

  /** A crash is simulated after every nth beat. More than 1 estimates the means faster. */
  int crashEvery = 1;

  /** Selects the beats to score by their sequence number. By default, the cold start counts. */
  LongPredicate isScored = sequence -> true;

  private final String name;
  private final DetectorKind.Fleet fleet;
  private final boolean isShared;
  private final Tally[] tallies;
  private final Map<Integer, Client> clients = new HashMap<>();
  private final PriorityQueue<Deadline> deadlines =
      new PriorityQueue<>(Comparator.comparingLong(Deadline::atNanos));
  private long beats;
  private double nanos;

  /**
   * Creates an evaluator.
   *
   * @param isShared true if the detectors share statistics; this allows only one threshold
   */
  Evaluator(String name, DetectorKind.Fleet fleet, boolean isShared, double... thresholds) {
    this.name = name;
    this.fleet = fleet;
    this.isShared = isShared;
    this.tallies = DoubleStream.of(thresholds).mapToObj(Tally::new).toArray(Tally[]::new);
  }

  /** Phial needs one evaluator per threshold, because the threshold affects what it learns. */
  static List<Evaluator> of(DetectorKind kind, double... thresholds) {
    if (kind != CALIBRATED_PHI) {
      return List.of(new Evaluator(kind.label(), kind.fleet(1), false, thresholds));
    }
    return DoubleStream.of(thresholds)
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
      if (isScored.test(beat.sequence())) {
        score(client, beat);
      } else {
        learn(client, beat);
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
        long moved = due.client.deadlineNanos(tallies[0]);
        if (moved > due.atNanos) {
          deadlines.add(new Deadline(moved, due.client, due.sequence));
        } else {
          due.client.suspectSinceNanos = due.atNanos;
        }
      }
    }
  }

  private void score(Client client, Beat beat) {
    nanos += (double) (beat.arrivedNanos() - client.detector.lastNanos());
    for (Tally tally : tallies) {
      long since = isShared ? client.suspectSinceNanos : client.deadlineNanos(tally);
      if (since > beat.arrivedNanos()) {
        break; // higher thresholds are reached later still
      }
      tally.mistake((double) (beat.arrivedNanos() - since));
    }
    learn(client, beat);
    if (++beats % crashEvery == 0) {
      for (Tally tally : tallies) {
        tally.crash((double) (client.detector.deadlineNanos(tally.threshold) - beat.sentNanos()));
      }
    }
  }

  private void learn(Client client, Beat beat) {
    client.detector.onBeat(beat.sequence(), beat.arrivedNanos());
    if (beat.intervalNanos() != client.intervalNanos) {
      client.intervalNanos = beat.intervalNanos();
      client.detector.onInterval(beat.intervalNanos());
    }
    if (isShared) {
      client.suspectSinceNanos = Long.MAX_VALUE;
      deadlines.add(new Deadline(client.deadlineNanos(tallies[0]), client, beat.sequence()));
    }
  }

  /** Returns one score for each threshold. */
  List<Score> scores(String trace) {
    return Stream.of(tallies).map(tally -> tally.score(trace, name, beats, nanos)).toList();
  }
}
