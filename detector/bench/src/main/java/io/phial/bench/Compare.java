package io.phial.bench;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Measures all detectors in one run. */
final class Compare {
  private static final String ALLOCATED = "gc.alloc.rate.norm";
  private static final List<String> DETECTORS = List.of("phial", "cassandra", "hazelcast", "pekko");
  private static final String[] SIZES = {"1", "100000", "1000000"};

  /** A quick run starts no measurement after this time. */
  private static final long QUICK_NANOS_MAX = 45_000_000_000L;

  private final Extent extent;
  private final long startNanos = System.nanoTime();
  private final Comparison comparison = new Comparison();

  private Compare(Extent extent) {
    this.extent = extent;
  }

  static Comparison run(Extent extent) throws RunnerException {
    Compare compare = new Compare(extent);
    switch (extent) {
      case ALL -> compare.all();
      case FASTEST -> compare.besideFastest(SIZES);
      case GLANCE -> compare.besideFastest(SIZES[0], SIZES[1]);
    }
    return compare.comparison;
  }

  private void all() throws RunnerException {
    limit(SIZES);
    // Group by size, so that compared results are measured close together.
    for (String clients : SIZES) {
      for (String detector : DETECTORS) {
        measure(detector, clients, "handle|id");
      }
      measure("phial", clients, "judged|deadline");
      measureOwn(clients);
    }
    for (String detector : DETECTORS) {
      weigh(detector, 10_000);
    }
    weigh("phial", 100_000);
    weigh("phial", 1_000_000);
  }

  /** Compares only against Cassandra's detector, the fastest of the others. */
  private void besideFastest(String... sizes) throws RunnerException {
    limit(sizes);
    for (String clients : sizes) {
      measure("cassandra", clients, "handle");
      measure("phial", clients, "handle");
      measureOwn(clients);
    }
    weigh("cassandra", 10_000);
    weigh("phial", extent == Extent.GLANCE ? 10_000 : 1_000_000);
  }

  /** Measures the standalone object for one client, and batches for many. */
  private void measureOwn(String clients) throws RunnerException {
    if (clients.equals(SIZES[0])) {
      measure("phial-object", clients, "handle");
    } else {
      measure("phial", clients, "batch");
    }
  }

  private boolean isLate(String what) {
    boolean late = extent == Extent.GLANCE && System.nanoTime() - startNanos > QUICK_NANOS_MAX;
    if (late) {
      System.err.println("skipped, out of time: " + what);
    }
    return late;
  }

  private void weigh(String detector, int clients) {
    if (!isLate("memory use of " + detector)) {
      Comparison.Retained retained = Memory.of(detector, clients);
      comparison.retained(retained);
      System.err.printf(Locale.ROOT, "  %,.1f bytes per client%n", retained.bytesPerClient());
    }
  }

  private void limit(String... sizes) throws RunnerException {
    run(options().include("LimitBenchmark").param("clients", sizes));
  }

  private void measure(String detector, String clients, String methods) throws RunnerException {
    if (isLate(detector + ", " + clients + " clients: " + methods)) {
      return;
    }
    System.err.println("measuring " + detector + ", " + clients + " clients: " + methods);
    run(
        options()
            .include("CompareBenchmark\\.(" + methods + ")$")
            .param("detector", detector)
            .param("clients", clients));
  }

  private ChainedOptionsBuilder options() {
    return new OptionsBuilder()
        .addProfiler(GCProfiler.class)
        .addProfiler(CpuProfiler.class)
        .verbosity(VerboseMode.SILENT)
        .shouldFailOnError(true)
        .warmupIterations(extent == Extent.GLANCE ? 2 : 3)
        .warmupTime(TimeValue.milliseconds(millis()))
        .measurementIterations(extent == Extent.GLANCE ? 3 : 5)
        .measurementTime(TimeValue.milliseconds(millis()));
  }

  private int millis() {
    return switch (extent) {
      case ALL -> 1_000;
      case FASTEST -> 500;
      case GLANCE -> 300;
    };
  }

  private void run(ChainedOptionsBuilder options) throws RunnerException {
    Collection<RunResult> results = new Runner(options.build()).run();
    for (RunResult result : results) {
      String name = result.getParams().getBenchmark();
      String detector = result.getParams().getParam("detector");
      Result<?> allocated = result.getSecondaryResults().get(ALLOCATED);
      Comparison.Speed speed =
          new Comparison.Speed(
              detector == null ? "limit" : detector,
              Integer.parseInt(result.getParams().getParam("clients")),
              name.substring(name.lastIndexOf('.') + 1),
              result.getSecondaryResults().get(CpuProfiler.NANOS).getScore(),
              result.getPrimaryResult().getScore(),
              allocated == null ? Double.NaN : allocated.getScore());
      comparison.measured(speed);
      // Print results as they arrive, in case the run is interrupted.
      System.err.printf(
          Locale.ROOT,
          "  %s %s, %,d clients: %.1f ns of processor time, %.1f ns of wall time%n",
          speed.detector(),
          speed.operation(),
          speed.clients(),
          speed.nanos(),
          speed.clockNanos());
    }
  }
}
