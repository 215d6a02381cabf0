package io.phial.chaos.simulator;

import io.phial.chaos.checker.FailingRules;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Result.Detection;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Script;
import io.phial.chaos.checker.Shrinker;
import java.io.PrintWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks many seeds in the simulator, sums up the results, and shrinks what has failed. */
public final class SeedRunner {
  /** Results wait for those of earlier seeds, and each holds its whole history. */
  private static final int AHEAD_PER_THREAD = 4;

  /** The findings of one rule. The first serves as the example. */
  private static final class Tally {
    final Script script;
    final Finding first;
    final Set<Long> seeds = new HashSet<>();
    int findings;

    Tally(Script script, Finding first) {
      this.script = script;
      this.first = first;
    }
  }

  private final Map<String, Tally> tallies = new TreeMap<>();
  private final List<Detection> detections = new ArrayList<>();
  private final long startNanos = System.nanoTime();
  private int played;
  private int failed;
  private long measured;

  /** Plays scripts on all cores. The calling thread gets the results, in the scripts' order. */
  public static void play(
      Stream<Script> scripts, double lossShare, BiConsumer<Script, Result> onResult) {
    onAllCores(scripts, script -> new SimCheck(script, lossShare).play(), onResult);
  }

  /**
   * Does any work on all cores. The calling thread gets the results, in the order of the inputs.
   */
  public static <T, R> void onAllCores(
      Stream<T> inputs, Function<T, R> work, BiConsumer<T, R> onResult) {
    int threads = Runtime.getRuntime().availableProcessors();
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      Queue<Runnable> pending = new ArrayDeque<>();
      inputs.forEachOrdered(input -> {
        var result = CompletableFuture.supplyAsync(() -> work.apply(input), pool);
        pending.add(() -> onResult.accept(input, result.join()));
        if (pending.size() > threads * AHEAD_PER_THREAD) {
          pending.remove().run();
        }
      });
      pending.forEach(Runnable::run);
    } finally {
      pool.shutdownNow();
    }
  }

  /** Counts a run. Returns a line for each gap, and for the first finding of each rule. */
  public List<String> add(Script script, Result result) {
    played++;
    measured += result.history().measured();
    failed += result.findings().isEmpty() ? 0 : 1;
    detections.addAll(result.detections());
    long seed = script.plan().seed();
    List<String> lines = new ArrayList<>();
    for (Finding finding : result.findings()) {
      Tally tally =
          tallies.computeIfAbsent(result.nameOf(finding), name -> new Tally(script, finding));
      tally.findings++;
      if (tally.seeds.add(seed)) {
        lines.add("seed " + seed + ": " + finding);
      }
    }
    result.gaps().forEach(why -> lines.add("seed " + seed + ": not checked: " + why));
    return lines;
  }

  /** Returns the detection times, a table of the broken rules, and the speed. */
  public String summary(FailingRules known) {
    List<String> lines = new ArrayList<>(Result.describe(detections));
    lines.add(measured + " outages measured");
    String row = "%-32s %8s %6s %11s  %s";
    if (!tallies.isEmpty()) {
      lines.add(String.format(Locale.ROOT, row, "rule", "findings", "seeds", "first seed", ""));
    }
    tallies.forEach((name, it) ->
        lines.add(
            String.format(
                Locale.ROOT,
                row,
                name,
                it.findings,
                it.seeds.size(),
                it.script.plan().seed(),
                known.names().contains(name) ? "listed" : "")));
    List<String> held = known.names().stream().filter(it -> !tallies.containsKey(it)).toList();
    if (!held.isEmpty()) {
      lines.add("listed as failing, but held in these seeds: " + String.join(", ", held));
    }
    long perMinute = Math.round(played * 60e9 / (System.nanoTime() - startNanos));
    lines.add(failed + " of " + played + " seeds broke a rule; " + perMinute + " seeds a minute");
    return lines.stream().map(String::stripTrailing).collect(Collectors.joining("\n"));
  }

  /**
   * Shrinks the first finding of some rules, and prints what is left.
   *
   * @param rules selects them by name
   * @param replay gives the command that plays a script
   */
  public void shrink(
      Predicate<String> rules, double lossShare, Function<Script, String> replay, PrintWriter out) {
    if (tallies.keySet().stream().anyMatch(rules)) {
      out.println(
          "shrinking, with up to "
              + Shrinker.ATTEMPTS_MAX
              + " runs for each rule; --shrink none skips this");
    }
    Function<Script, Result> play = script -> new SimCheck(script, lossShare).play();
    onAllCores(
        tallies.entrySet().stream().filter(it -> rules.test(it.getKey())).map(Map.Entry::getValue),
        tally -> Shrinker.shrink(tally.script, tally.first, play.andThen(Result::findings)),
        (tally, small) -> {
          Result result = play.apply(small);
          out.println("\n" + small.plan());
          out.println("shrunk from " + size(tally.script) + " to " + size(small));
          result.findings().stream().filter(tally.first::isLike).forEach(out::println);
          out.println(result.story() + "replay: " + replay.apply(small));
        });
  }

  private static String size(Script script) {
    int faults = script.faultNames().size();
    int clients = script.clientNames().size();
    return faults
        + (faults == 1 ? " fault and " : " faults and ")
        + clients
        + (clients == 1 ? " client" : " clients");
  }
}
