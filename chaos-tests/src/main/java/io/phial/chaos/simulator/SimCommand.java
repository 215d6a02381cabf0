package io.phial.chaos.simulator;

import io.phial.chaos.claims.runner.Claims;
import io.phial.chaos.simulator.GossipSimulation.Result;
import io.phial.node.config.LogLevel;
import io.phial.node.logging.Logging;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code phial-chaos sim}: whole clusters in virtual time. */
@Command(
    name = "sim",
    mixinStandardHelpOptions = true,
    description = {
      "Simulates one cluster per seed in virtual time and checks every invariant.",
      "The seed determines the faults, so the same seed gives the same output."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {"0:all invariants held", "1:an invariant was violated", "2:bad usage"})
public final class SimCommand implements Callable<Integer> {
  private static final int NODES_LIMIT = 1_000;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description = "How many seeds, 1 or more (default 100; 1 with --seed).")
  private @Nullable Integer seeds;

  @Option(names = "--seed", paramLabel = "S", description = "The first seed (default 1).")
  private @Nullable Long seed;

  @Option(
      names = "--nodes",
      paramLabel = "A..B",
      description = "How many nodes, up to 1000 (default 5..50; 2..100 with --promise).")
  private String nodes = "";

  @Option(
      names = "--promise",
      description =
          "Let any share of the nodes fail, and check the promise of membership. Otherwise most nodes stay healthy.")
  private boolean promise;

  @Option(
      names = "--storm",
      description =
          "Overload a few nodes with clients, and check that they stay right and recover. Ignores --nodes.")
  private boolean storm;

  @Option(
      names = "--loss",
      paramLabel = "PERCENT",
      description =
          "With --promise: drop this share of all packets, 0 to 50, and only measure the times.")
  private int lossPercent;

  @Option(names = "--narrate", description = "Print every event of a single seed.")
  private boolean narrate;

  @Option(names = "--json", description = "End with one line of JSON instead of a summary.")
  private boolean json;

  @Option(
      names = "--threads",
      paramLabel = "N",
      description = "Seeds to run in parallel (default: number of cores).")
  private int threads = Runtime.getRuntime().availableProcessors();

  private final List<Result> results = new ArrayList<>();
  private int brokenSeeds;

  @Override
  public Integer call() throws InterruptedException, ExecutionException {
    if (nodes.isEmpty()) {
      nodes = promise ? "2..100" : "5..50";
    }
    int least = promise ? 2 : 3;
    check(nodes.matches("\\d{1,9}(\\.\\.\\d{1,9})?"), "--nodes must be A..B, was " + nodes);
    String[] range = nodes.split("\\.\\.", -1);
    int min = Integer.parseInt(range[0]);
    int max = Integer.parseInt(range[range.length - 1]);
    int count = seeds != null ? seeds : seed != null ? 1 : 100;
    check(
        min >= least && max >= min && max <= NODES_LIMIT,
        "--nodes must be A..B with " + least + " <= A <= B <= " + NODES_LIMIT + ", was " + nodes);
    check(count >= 1, "--seeds must be 1 or more, was " + count);
    check(lossPercent >= 0 && lossPercent <= 50, "--loss must be 0 to 50, was " + lossPercent);
    check(promise || lossPercent == 0, "--loss requires --promise");
    check(!promise || !json, "--json does not go with --promise");
    check(!storm || !(promise || json), "--storm does not go with --promise or --json");
    check(threads >= 1, "--threads must be 1 or more, was " + threads);
    check(!narrate || count == 1, "--narrate requires exactly one seed, got " + count);
    PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
    Consumer<String> log = narrate ? out::println : null;
    if (storm) {
      Logging.setLevel(LogLevel.ERROR);
      play(
          count,
          next -> Map.entry(next, new SimStorm(next, log).play()),
          result -> report(result.getKey(), result.getValue(), out));
      out.println(count + " seeds: " + brokenSeeds + " broke a rule of overload");
    } else if (promise) {
      List<MembershipPromise.Result> all = new ArrayList<>();
      play(
          count,
          next -> new MembershipPromise(next, min, max, lossPercent / 100.0, log).play(),
          result -> {
            all.add(result);
            report(result.seed(), result.violations(), out);
          });
      out.println(
          count
              + " seeds, "
              + min
              + " to "
              + max
              + " nodes: "
              + brokenSeeds
              + " broke the promise");
      out.println(
          times("until no failed node is live", all, MembershipPromise.Result::completeSeconds));
      out.println(
          times("until all agree after healing", all, MembershipPromise.Result::agreedSeconds));
      out.println(
          times("with two majorities", all, MembershipPromise.Result::twoMajoritiesSeconds));
    } else {
      play(
          count,
          next -> new GossipSimulation(next, min, max, log).play(),
          result -> {
            results.add(result);
            report(result.seed(), result.violations(), out);
          });
      out.println(summary(min, max));
    }
    out.flush();
    return brokenSeeds == 0 ? 0 : 1;
  }

  private <T> void play(int count, LongFunction<T> run, Consumer<T> onResult)
      throws InterruptedException, ExecutionException {
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      List<Future<T>> pending = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        long next = (seed == null ? 1 : seed) + i;
        pending.add(pool.submit(() -> run.apply(next)));
      }
      for (Future<T> future : pending) {
        onResult.accept(future.get());
      }
    } finally {
      pool.shutdownNow();
    }
  }

  private static <T> String times(String title, List<T> all, ToDoubleFunction<T> seconds) {
    double[] sorted = all.stream().mapToDouble(seconds).filter(it -> it > 0).sorted().toArray();
    int count = sorted.length;
    return count == 0
        ? "time " + title + ": none"
        : String.format(
            Locale.ROOT,
            "time %s, in %d seeds: median %.1f s, 99th percentile %.1f s, longest %.1f s",
            title,
            count,
            sorted[count / 2],
            sorted[count * 99 / 100],
            sorted[count - 1]);
  }

  private void check(boolean holds, String message) {
    if (!holds) {
      throw new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }
  }

  private void report(long played, List<String> violations, PrintWriter out) {
    if (!violations.isEmpty()) {
      brokenSeeds++;
      out.println("seed " + played + " broke an invariant:");
      violations.forEach(line -> out.println("  " + line));
      String mode = promise ? " --promise --loss " + lossPercent : storm ? " --storm" : "";
      out.println(
          "  replay: phial-chaos sim --seed " + played + " --nodes " + nodes + mode + " --narrate");
      out.flush();
    }
  }

  private String summary(int min, int max) {
    String format =
        json
            ? "{\"seeds\":%1$d,\"nodes\":\"%2$d..%3$d\",\"violations\":%5$d,"
                + "\"unreachableMedianMs\":%7$s,\"deadMedianMs\":%8$s,\"falseDead\":%6$d,"
                + "\"bytesPerNodePerSecond\":%9$s}"
            : "%d seeds, %d to %d nodes, %d events: %d violations, %d wrong DEAD%n"
                + "hang: UNREACHABLE at all others after %s ms, DEAD after %s ms (medians)%n"
                + "calm: %s bytes per node and second (median); worst ten seconds of any node: %d"
                + " bytes per second";
    return String.format(
        Locale.ROOT,
        format,
        results.size(),
        min,
        max,
        results.stream().mapToLong(Result::events).sum(),
        results.stream().mapToInt(result -> result.violations().size()).sum(),
        results.stream().mapToInt(Result::falseDeaths).sum(),
        median(Result::unreachableMillis),
        median(Result::deadMillis),
        median(Result::bytesPerSecond),
        results.stream().mapToLong(Result::bytesPerSecondMax).max().orElse(0));
  }

  private String median(ToDoubleFunction<Result> value) {
    double median = Claims.median(results.stream().mapToDouble(value).filter(Double::isFinite));
    return Double.isNaN(median) ? "null" : String.format(Locale.ROOT, "%.1f", median);
  }
}
