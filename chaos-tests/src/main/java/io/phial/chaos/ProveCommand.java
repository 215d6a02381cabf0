package io.phial.chaos;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.ClaimsPage;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.claim.Report;
import io.phial.chaos.claim.Result;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code phial-chaos prove}: measures the selected claims and checks their bounds. */
@Command(
    name = "prove",
    mixinStandardHelpOptions = true,
    versionProvider = Main.Version.class,
    description = {
      "Measures Phial's claims and prints a table, or one line of JSON per claim.",
      "Progress goes to standard error, results to standard output."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:every claim holds",
      "1:at least one claim failed",
      "2:none failed, but at least one could not be measured; or bad usage"
    })
final class ProveCommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  @Parameters(
      arity = "0..*",
      paramLabel = "AREA",
      description = "Areas to measure (default: all). An unknown name prints the valid names.")
  private List<String> areas = new ArrayList<>();

  @Option(
      names = "--quick",
      description = "Keep each area under a minute by skipping slow measurements.")
  private boolean quick;

  @Option(names = "--json", description = "Print one line of JSON per claim instead of a table.")
  private boolean json;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Runs per measurement, 1 to 100 (default ${DEFAULT-VALUE}). The worst run counts.")
  private int runs;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Random seed (default: chosen at startup and printed).")
  private @Nullable Long seed;

  @Option(
      names = "--only",
      paramLabel = "TEXT",
      defaultValue = "",
      description =
          "Measure only claims whose name contains TEXT, ignoring case. Skips scenarios"
              + " without a matching claim.")
  private String only = "";

  @Option(
      names = "--docs",
      paramLabel = "FILE",
      description = {
        "Update the measured areas on this claims page.",
        "With --only, update just the measured rows."
      })
  private @Nullable Path docs;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String page = docs != null && Files.exists(docs) ? Files.readString(docs) : "";
    List<Area> chosen;
    Plan plan;
    try {
      plan = new Plan(quick, runs, seed == null ? System.nanoTime() : seed, only);
      chosen = Areas.named(areas, plan);
      if (docs != null && !only.isEmpty()) {
        // Fail now if a section is missing, rather than after all measurements.
        chosen.forEach(a -> ClaimsPage.renewed(page, a.name(), a.claims(plan), List.of()));
      }
    } catch (IllegalArgumentException e) {
      throw new ParameterException(specOrThrow().commandLine(), e.getMessage(), e);
    }
    PrintWriter out = specOrThrow().commandLine().getOut();
    PrintWriter progress = specOrThrow().commandLine().getErr();
    say(progress, "seed " + plan.seed());
    List<Result> results = new ArrayList<>();
    List<ClaimsPage.Section> sections = new ArrayList<>();
    for (Area area : chosen) {
      say(progress, area.name() + ": " + area.description());
      List<Result> some = AreaRun.of(area, plan, line -> say(progress, line));
      results.addAll(some);
      if (docs != null) {
        sections.add(
            only.isEmpty()
                ? ClaimsPage.section(area.name(), some, commandLine(area, plan), Machine.facts())
                : ClaimsPage.renewed(page, area.name(), area.claims(plan), some));
      }
      if (json) {
        some.forEach(result -> say(out, Report.json(result)));
      }
    }
    if (!json) {
      out.print(Report.table(results));
      out.flush();
    }
    say(progress, Report.summary(results));
    if (docs != null) {
      Files.writeString(docs, ClaimsPage.with(page, sections));
    }
    return Report.exitCode(results);
  }

  /** Returns the command that repeats this measurement, without the output file. */
  private static String commandLine(Area area, Plan plan) {
    return "java -jar chaos-tests/target/phial-chaos.jar prove"
        + (plan.quick() ? " --quick" : "")
        + (plan.runs() == 1 ? "" : " --runs " + plan.runs())
        + " --seed "
        + plan.seed()
        + " "
        + area.name();
  }

  private CommandSpec specOrThrow() {
    if (spec == null) {
      throw new IllegalStateException("picocli has not set the command's model");
    }
    return spec;
  }

  private static synchronized void say(PrintWriter writer, String line) {
    writer.println(line);
    writer.flush();
  }
}
