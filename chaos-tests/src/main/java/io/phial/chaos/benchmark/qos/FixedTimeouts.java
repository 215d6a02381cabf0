package io.phial.chaos.benchmark.qos;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** The gaps between the fresh beats of a trace, for choosing fixed timeouts with hindsight. */
final class FixedTimeouts {
  private static final int INTERVAL_TENTHS_MAX = 1_000;

  /** Allows a silence of so many of the sender's intervals, plus so many seconds. */
  record Timeout(double intervals, double seconds) {}

  /** Gaps in ascending order, by the interval of their senders. Both are in seconds. */
  private final Map<Double, double[]> gaps = new HashMap<>();

  FixedTimeouts(Trace trace) {
    Map<Integer, Beat> senders = new HashMap<>();
    Map<Double, DoubleStream.Builder> found = new HashMap<>();
    trace.replay(beat -> {
      Beat last = senders.putIfAbsent(beat.client(), beat);
      if (last != null && beat.sequence() > last.sequence()) {
        senders.put(beat.client(), beat);
        found
            .computeIfAbsent(last.intervalNanos() / 1e9, interval -> DoubleStream.builder())
            .add((beat.arrivedNanos() - last.arrivedNanos()) / 1e9);
      }
    });
    found.forEach((interval, all) -> gaps.put(interval, all.build().sorted().toArray()));
  }

  /**
   * Returns the fastest timeout that makes at most so many mistakes on all traces together. Speed
   * is the geometric mean over the traces, so that one with long intervals does not decide alone.
   */
  static Timeout fastest(List<FixedTimeouts> traces, long mistakes) {
    return IntStream.rangeClosed(0, INTERVAL_TENTHS_MAX)
        .mapToObj(tenths -> shortest(traces, tenths / 10.0, mistakes))
        .min(
            Comparator.comparingDouble(timeout ->
                traces.stream().mapToDouble(one -> Math.log(one.meanSeconds(timeout))).sum()))
        .orElseThrow();
  }

  private static Timeout shortest(List<FixedTimeouts> traces, double intervals, long mistakes) {
    double[] excess =
        traces.stream()
            .flatMapToDouble(trace -> trace.excessSeconds(intervals, mistakes + 1))
            .sorted()
            .toArray();
    return new Timeout(intervals, Math.max(0, excess[(int) (excess.length - 1 - mistakes)]));
  }

  Replay replay(Timeout timeout) {
    DoubleStream excess = excessSeconds(timeout.intervals(), count());
    long mistakes = excess.filter(seconds -> seconds > timeout.seconds()).count();
    return new Replay(count(), mistakes, meanSeconds(timeout));
  }

  /** Returns by how much the longest gaps at each interval outlast so many intervals. */
  private DoubleStream excessSeconds(double intervals, long longest) {
    return gaps.entrySet().stream()
        .flatMapToDouble(entry -> {
          double[] all = entry.getValue();
          return Arrays.stream(all, (int) Math.max(0, all.length - longest), all.length)
              .map(gap -> gap - intervals * entry.getKey());
        });
  }

  private double meanSeconds(Timeout timeout) {
    double sum = gaps.entrySet().stream().mapToDouble(e -> e.getKey() * e.getValue().length).sum();
    return timeout.intervals() * sum / count() + timeout.seconds();
  }

  private long count() {
    return gaps.values().stream().mapToLong(all -> all.length).sum();
  }
}
