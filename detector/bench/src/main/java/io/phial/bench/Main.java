package io.phial.bench;

import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;
import org.openjdk.jol.info.GraphLayout;

/** {@code compare} makes one table, {@code worst} finds the longest pause; all else goes to JMH. */
public final class Main {
  private static final String ROW = "%-13s %8s %-7s %s%n";

  private Main() {}

  /**
   * Runs benchmarks.
   *
   * @param args {@code compare [--fastest]}, {@code worst}, {@code replay}, or the arguments of JMH
   */
  public static void main(String[] args) throws RunnerException, IOException {
    String command = String.join(" ", args);
    if (command.equals("worst")) {
      WorstOperation.run();
    } else if (command.equals("replay")) {
      new Replay().run();
    } else if (command.equals("compare")) {
      compare(1_000, "cassandra", "phial", "hazelcast", "pekko");
    } else if (command.equals("compare --fastest")) {
      compare(500, "cassandra", "phial");
    } else if (command.startsWith("compare")) {
      System.err.println("the only option of compare is --fastest, was: " + command);
      System.exit(2);
    } else {
      org.openjdk.jmh.Main.main(args);
    }
  }

  /** Goes by size, so that compared results are measured close together. */
  private static void compare(int iterationMillis, String... detectors) throws RunnerException {
    System.out.printf(Locale.ROOT, ROW, "detector", "clients", "what", "result");
    for (int clients : List.of(1, 100_000, 1_000_000)) {
      for (String detector : detectors) {
        time(detector, clients, "single", iterationMillis);
      }
      time(
          clients == 1 ? "phial-object" : "phial",
          clients,
          clients == 1 ? "single" : "batch",
          iterationMillis);
    }
    for (String detector : detectors) {
      weigh(detector, detector.equals("phial") ? 1_000_000 : 10_000);
    }
  }

  private static void time(String detector, int clients, String method, int iterationMillis)
      throws RunnerException {
    var options =
        new OptionsBuilder()
            .include("CompareBenchmark." + method)
            .param("detector", detector)
            .param("clients", Integer.toString(clients))
            .addProfiler(GCProfiler.class)
            .addProfiler(CpuProfiler.class)
            .verbosity(VerboseMode.SILENT)
            .shouldFailOnError(true)
            .warmupTime(TimeValue.milliseconds(iterationMillis))
            .measurementTime(TimeValue.milliseconds(iterationMillis));
    var results = new Runner(options.build()).runSingle().getSecondaryResults();
    double nanos = Objects.requireNonNull(results.get(CpuProfiler.NANOS)).getScore();
    double bytes = Objects.requireNonNull(results.get("gc.alloc.rate.norm")).getScore();
    String result = String.format(Locale.ROOT, "%8.2f ns %8.3f B allocated", nanos, bytes);
    System.out.printf(Locale.ROOT, ROW, detector, clients, method, result);
  }

  /** Walks the objects of a fleet with full windows. Excludes the characters of ids. */
  private static void weigh(String detector, int clients) {
    System.setProperty("jol.magicFieldOffset", "true");
    Fleet fleet = Fleet.of(detector, clients);
    double bytes = 0;
    for (int client = 0; client < clients; client++) {
      bytes -= Fleet.id(client).length();
      for (int second = 2; second <= Fleet.WINDOW + 2; second++) {
        fleet.beat(client, second * Fleet.SECOND, second * Fleet.SECOND);
      }
    }
    PrintStream out = System.out;
    System.setOut(System.err); // for the warnings of JOL
    bytes += (double) GraphLayout.parseInstance(fleet.memory()).totalSize();
    System.setOut(out);
    String result = String.format(Locale.ROOT, "%8.1f B per client", bytes / clients);
    out.printf(Locale.ROOT, ROW, detector, clients, "memory", result);
  }
}
