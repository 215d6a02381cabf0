package io.phial.bench;

import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Finds a shard's slowest operation while a million clients register and 99% of them leave. Uses
 * thread CPU time, which excludes garbage collection and other processes.
 */
final class WorstOperation {
  private static final int CLIENTS = 1_000_000;

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private final Shard shard = ShardFleet.shard((row, change) -> {});
  private final Map<String, LongSummaryStatistics> times = new TreeMap<>();
  private long nowNanos = Fleet.SECOND;

  /** Runs twice and prints the second result. The first run warms up the JIT compiler. */
  static void run() {
    new WorstOperation().measure();
    for (var entry : new WorstOperation().measure().entrySet()) {
      double mean = entry.getValue().getAverage() / 1e3;
      double worst = entry.getValue().getMax() / 1e3;
      System.out.printf(
          Locale.ROOT, "%-8s mean %7.1f us, worst %7.1f us%n", entry.getKey(), mean, worst);
    }
  }

  private Map<String, LongSummaryStatistics> measure() {
    for (int n = 0; n < CLIENTS; n++) {
      // A one-hour interval keeps verdicts out of the measurement.
      ClientSpec spec = ShardFleet.spec(n, 3_600 * Fleet.SECOND);
      time("register", () -> shard.register(spec, nowNanos));
      tickIfDue(n);
    }
    SplittableRandom random = new SplittableRandom(7);
    for (int n = 0; n < CLIENTS; n++) {
      if (random.nextInt(100) > 0) {
        int row = shard.rowOf(Fleet.id(n));
        time("drop", () -> shard.drop(row));
      }
      tickIfDue(n);
    }
    IntStream.range(0, CLIENTS).forEach(this::tickIfDue); // the shard goes on shrinking at rest
    return times;
  }

  private void tickIfDue(int operations) {
    if (operations % 1_000 == 0) {
      nowNanos += Fleet.SECOND / 100;
      time("tick", () -> shard.onTick(nowNanos));
    }
  }

  private void time(String name, Runnable operation) {
    long before = threads.getCurrentThreadCpuTime();
    operation.run();
    long nanos = threads.getCurrentThreadCpuTime() - before;
    times.computeIfAbsent(name, key -> new LongSummaryStatistics()).accept(nanos);
  }
}
