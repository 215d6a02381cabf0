package io.phial.chaos.checker.real;

import io.phial.chaos.checker.FailingRules;
import io.phial.chaos.checker.FailingSeed;
import io.phial.chaos.checker.Result;
import io.phial.chaos.simulator.SeedRunner;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.ParameterException;

/** {@code phial-chaos check --replay}: says what has become of the seeds that are known to fail. */
final class SeedReplay {
  enum Outcome {
    STILL_FAILS("still fails"),
    PASSES("now passes"),
    FAILS_DIFFERENTLY("fails differently"),
    NOT_CHECKED("not checked");

    private final String text;

    Outcome(String text) {
      this.text = text;
    }

    static Outcome of(FailingSeed seed, List<String> broken, List<String> gaps) {
      if (broken.isEmpty()) {
        return gaps.isEmpty() ? PASSES : NOT_CHECKED;
      }
      return seed.expectsOneOf(broken) ? STILL_FAILS : FAILS_DIFFERENTLY;
    }
  }

  private record Run(FailingSeed seed, Supplier<Result> simulation) {}

  private final List<Run> runs = new ArrayList<>();

  /**
   * Checks the options of all seeds, because playing them takes minutes.
   *
   * @throws IllegalArgumentException if one has a wrong option
   */
  SeedReplay(List<FailingSeed> seeds) {
    for (FailingSeed seed : seeds) {
      try {
        runs.add(new Run(seed, CheckCommand.simulation(seed.seed(), seed.options())));
      } catch (ParameterException e) {
        throw new IllegalArgumentException("line " + seed.line() + ": " + e.getMessage(), e);
      }
    }
  }

  /** Prints a line for each seed and the totals. Returns the exit code. */
  int play(PrintWriter out) {
    List<Outcome> outcomes = new ArrayList<>();
    SeedRunner.onAllCores(
        runs.stream(),
        run -> run.simulation().get(),
        (run, result) -> outcomes.add(report(run.seed(), result, out)));
    out.println(
        Stream.of(Outcome.values())
            .map(it -> it.text + ": " + Collections.frequency(outcomes, it))
            .collect(Collectors.joining(", ")));
    if (outcomes.contains(Outcome.FAILS_DIFFERENTLY)) {
      return 1;
    }
    return outcomes.contains(Outcome.NOT_CHECKED) ? CheckCommand.INCOMPLETE : 0;
  }

  private static Outcome report(FailingSeed seed, Result result, PrintWriter out) {
    List<String> broken = FailingRules.NONE.unlisted(result);
    Outcome outcome = Outcome.of(seed, broken, result.gaps());
    String details =
        switch (outcome) {
          case PASSES -> "";
          case NOT_CHECKED -> ": " + String.join("; ", result.gaps());
          case STILL_FAILS -> ": " + String.join(", ", broken);
          case FAILS_DIFFERENTLY ->
              ": " + String.join(", ", broken) + " instead of " + String.join(" or ", seed.rules());
        };
    out.println("seed " + seed.seed() + " " + outcome.text + details);
    return outcome;
  }
}
