package io.phial.chaos;

import io.phial.chaos.claims.runner.ClaimReport;
import io.phial.chaos.claims.runner.Measurement;
import io.phial.chaos.scenario.Backend;
import io.phial.chaos.scenario.Playback;
import io.phial.chaos.scenario.RealBackend;
import io.phial.chaos.scenario.Scenario;
import io.phial.chaos.scenario.ScenarioFile;
import io.phial.chaos.simulator.SimBackend;
import io.phial.harness.Event;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code phial-chaos run}: plays scenario files on Phial and checks their expectations. */
@Command(
    name = "run",
    mixinStandardHelpOptions = true,
    description = "Plays scenario files on Phial and checks their expectations.",
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:every expectation holds",
      "1:one failed, or a cluster could not run",
      "2:bad usage, or an error in a file"
    })
final class RunCommand implements Callable<Integer> {
  private enum Place {
    SIMULATOR,
    PROCESSES,
    CONTAINERS
  }

  @Spec private @Nullable CommandSpec spec;
  @Mixin private ClaimReport report = new ClaimReport();

  @Parameters(
      paramLabel = "SCENARIO",
      description = "Files, or names such as frozen-node (default: all shipped scenarios).")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--on",
      paramLabel = "PLACE",
      description = "simulator (default), processes or containers.")
  private Place place = Place.SIMULATOR;

  @Option(
      names = "--image",
      paramLabel = "NAME",
      description = "The nodes' image for containers (default: ${DEFAULT-VALUE}).")
  private String image = "phial:dev";

  @Option(names = "--seed", paramLabel = "S", description = "The simulator's seed (default 1).")
  private long seed = 1;

  @Override
  public Integer call() throws IOException, InterruptedException {
    CommandLine line = Objects.requireNonNull(spec).commandLine();
    ClaimReport.checkWritable(line, report.html());
    Map<String, Scenario> scenarios = new LinkedHashMap<>();
    for (String name : names.isEmpty() ? ScenarioFile.SHIPPED : names) {
      try {
        Scenario scenario = ScenarioFile.read(name);
        if (scenario.expect().isEmpty()
            && scenario.faults().stream()
                .allMatch(s -> s.suspectedWithin() + s.deadWithin() == 0)) {
          throw new IllegalArgumentException(name + ": a scenario needs at least one expectation");
        }
        scenarios.put(name, scenario);
      } catch (IllegalArgumentException e) {
        line.getErr().println(e.getMessage());
        return 2;
      }
    }
    for (var entry : scenarios.entrySet()) {
      String name = entry.getKey();
      Scenario scenario = entry.getValue();
      line.getErr().println(name + ": " + scenario.description().strip());
      try {
        if (place == Place.SIMULATOR) {
          play(name, scenario, new SimBackend(scenario, seed, line.getErr()::println));
        } else {
          try (var backend = RealBackend.open(scenario, place == Place.CONTAINERS ? image : "")) {
            line.getErr().println("  logs in " + backend.logs());
            play(name, scenario, backend);
          }
        }
        line.getErr().println("  " + report.summary(name));
      } catch (IOException | IllegalStateException e) {
        line.getErr().println("  " + e.getMessage());
        report.addError(name, "the scenario runs", e);
      }
    }
    return report.write(line, "scenario");
  }

  private void play(String name, Scenario scenario, Backend backend)
      throws IOException, InterruptedException {
    Playback run = new Playback(scenario, backend);
    run.start();
    run.play();
    report.addTimeline(name, run.events());
    for (int i = 0; i < scenario.faults().size(); i++) {
      Scenario.Step step = scenario.faults().get(i);
      String at =
          step + " at " + BigDecimal.valueOf(step.at()).stripTrailingZeros().toPlainString();
      if (step.suspectedWithin() > 0) {
        double time = run.detectionTime(i, Event.Kind.SUSPECT);
        report.add(
            name, new Measurement(at + " s: suspected", "<=", step.suspectedWithin(), "s", time));
      }
      if (step.deadWithin() > 0) {
        double time = run.detectionTime(i, Event.Kind.DEAD);
        report.add(name, new Measurement(at + " s: dead", "<=", step.deadWithin(), "s", time));
      }
    }
    scenario
        .expect()
        .forEach((key, bound) -> {
          String unit = key.equals("recoveredWithin") ? "s" : "";
          report.add(name, new Measurement(key, "<=", bound, unit, measure(key, run)));
        });
  }

  private static double measure(String expectation, Playback run) {
    return switch (expectation) {
      case "wrongNodeSuspicions" -> run.wrongAboutNodes(Event.Kind.SUSPECT);
      case "wrongNodeDeaths" -> run.wrongAboutNodes(Event.Kind.DEAD);
      case "wrongClientSuspicions" -> run.wrongAboutClients(Event.Kind.SUSPECT);
      case "wrongClientDeaths" -> run.wrongAboutClients(Event.Kind.DEAD);
      case "lostClients" -> run.lostClients();
      case "recoveredWithin" -> run.recoveryTime();
      default -> throw new IllegalArgumentException("unknown expectation " + expectation);
    };
  }
}
