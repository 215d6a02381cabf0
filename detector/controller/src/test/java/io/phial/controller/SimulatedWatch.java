package io.phial.controller;

import static io.phial.controller.Week.MINUTE;

import io.phial.controller.Blindness.Gap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * What the controller gets to see of a {@link SimulatedCluster}. It has the times of a {@link
 * Reflector}, and random numbers of its own, so that it changes nothing in the cluster.
 */
final class SimulatedWatch {
  private static final long SILENCE_MILLIS = 12_000;

  /** The states of the watch. */
  enum State {
    CURRENT,
    /** It is dead, and nobody knows yet. */
    SILENT,
    /** One request has to be repeated. */
    REFUSED,
    /** No new watch gets through. */
    AWAY
  }

  private final Random random;
  private final NavigableMap<Long, State> states = new TreeMap<>();

  SimulatedWatch(long seed) {
    random = new Random(~seed * 0x9E3779B97F4A7C15L);
    states.put(0L, State.CURRENT);
  }

  /** May plan trouble for the minutes after a time. */
  void plan(long fromMillis) {
    long atMillis = fromMillis + random.nextLong(8 * MINUTE);
    long awayMillis = random.nextLong(10_000, 5 * MINUTE);
    List<String> kinds =
        List.of("silent", "silent and away", "refusals", "refused for long", "", "");
    switch (kinds.get(random.nextInt(kinds.size()))) {
      case "silent" -> add(State.SILENT, atMillis, SILENCE_MILLIS);
      case "silent and away" -> {
        add(State.SILENT, atMillis, SILENCE_MILLIS);
        add(State.AWAY, atMillis + SILENCE_MILLIS, awayMillis);
      }
      case "refusals" -> {
        for (int i = 0; i < 12; i++) {
          add(State.REFUSED, fromMillis + i * 45_000L, 1_000);
        }
      }
      case "refused for long" -> add(State.AWAY, atMillis, awayMillis);
      default -> {}
    }
  }

  private void add(State state, long atMillis, long millis) {
    states.put(atMillis, state);
    states.put(atMillis + millis, State.CURRENT);
  }

  State at(long millis) {
    return states.floorEntry(millis).getValue();
  }

  Optional<Gap> gapAt(long millis) {
    State state = at(millis);
    return state == State.REFUSED || state == State.AWAY
        ? Optional.of(Gap.outage(state.name()))
        : Optional.empty();
  }

  long nextChangeMillis(long millis) {
    return Optional.ofNullable(states.higherKey(millis)).orElse(SimulatedCluster.NEVER);
  }
}
