package io.phial.client.watch;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Recognises repeated events, even if a node replays its whole log. Keeps ranges of sequence
 * numbers, so an unbroken stream needs one entry per run of a node.
 */
final class SeenEvents {
  private static final int RUNS_MAX = 256;
  private static final int RANGES_MAX = 128;

  private final Map<String, TreeMap<Long, Long>> runs = new LinkedHashMap<>(16, 0.75f, true);

  /** Records an event and returns whether it is new. */
  boolean add(String run, long number) {
    TreeMap<Long, Long> ranges = runs.computeIfAbsent(run, unseen -> new TreeMap<>());
    if (runs.size() > RUNS_MAX) {
      runs.remove(runs.keySet().iterator().next());
    }
    Map.Entry<Long, Long> below = ranges.floorEntry(number);
    if (below != null && below.getValue() >= number) {
      return false;
    }
    long first = below != null && below.getValue() == number - 1 ? below.getKey() : number;
    ranges.put(first, Objects.requireNonNullElse(ranges.remove(number + 1), number));
    if (ranges.size() > RANGES_MAX) {
      // Count the oldest gap as seen.
      Long lowest = ranges.pollFirstEntry().getKey();
      ranges.put(lowest, ranges.pollFirstEntry().getValue());
    }
    return true;
  }
}
