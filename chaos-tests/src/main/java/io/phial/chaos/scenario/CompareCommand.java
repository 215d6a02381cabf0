package io.phial.chaos.scenario;

import io.phial.chaos.claims.runner.TextTable;
import io.phial.chaos.scenario.Scenario.Kind;
import io.phial.chaos.scenario.Scenario.Step;
import io.phial.demo.JavaCommand;
import io.phial.harness.Event;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.NetLab;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code phial-chaos compare}: plays scenarios on several failure detectors. */
@Command(
    name = "compare",
    mixinStandardHelpOptions = true,
    description = {
      "Plays the faults of scenarios on Phial and other failure detectors, one after the other.",
      "It leaves out the clients. Needs Linux, root, iproute2 and iptables."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {"0:all detectors were measured", "1:one could not run", "2:bad usage"})
public final class CompareCommand implements Callable<Integer> {
  private static final List<String> BUILT_IN =
      Stream.of("pekko", "hazelcast", "jgroups", "scalecube")
          .flatMap(kind -> Stream.of(kind, kind + "-tuned"))
          .toList();

  /** Runs Serf, and with it memberlist, at its defaults. Its log has the verdicts. */
  private static final String SERF =
      """
      self=$1
      shift
      for member; do
        [ "${member%%=*}" = "$self" ] && own=${member#*=} || seeds="$seeds -retry-join=${member#*=}"
      done
      serf agent -node="$self" -bind="$own" -retry-interval=1s $seeds | sed -uE \\
        -e 's/.*EventMemberJoin: ([^ ]+).*/{"member":"\\1","state":"alive"}/' \\
        -e 's/.*EventMember(Failed|Leave): ([^ ]+).*/{"member":"\\2","state":"dead"}/'
      """;

  /** Traffic and processor time are measured for this many seconds before the first fault. */
  private static final double IDLE = 15;

  /**
   * Seconds before that. In its first minute, a JVM uses up to four times its later processor time.
   */
  private static final double COMPILING = 60;

  @Spec private @Nullable CommandSpec spec;

  @Parameters(
      paramLabel = "SCENARIO",
      arity = "1..*",
      description = "Files, or names such as kill-and-hang. Each gets new members.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "NAME",
      description = "Detectors to run (default: all).")
  private List<String> only = new ArrayList<>();

  @Option(
      names = "--adapter",
      paramLabel = "NAME=COMMAND",
      description =
          "Adds a detector. The shell runs the command; see docs/contributing/benchmarks.md.")
  private Map<String, String> adapters = new LinkedHashMap<>();

  @Option(
      names = "--adapters-jar",
      paramLabel = "FILE",
      description = "The built-in adapters (default: ${DEFAULT-VALUE}).")
  private Path jar = Path.of("chaos-tests/adapters/target/phial-adapters.jar");

  @Override
  public Integer call() throws IOException, InterruptedException {
    CommandLine line = Objects.requireNonNull(spec).commandLine();
    List<Scenario> scenarios = new ArrayList<>();
    Map<String, DetectorUnderTest> programs;
    try {
      for (String name : names) {
        scenarios.add(nodesOnly(ScenarioFile.read(name)));
      }
      programs = programs(scenarios.get(0));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(line, e.getMessage(), e);
    }
    Map<String, Map<String, Double>> results = new LinkedHashMap<>();
    for (var program : programs.entrySet()) {
      Map<String, Double> rows = new LinkedHashMap<>();
      try {
        for (Scenario scenario : scenarios) {
          try (var backend = new RealBackend(scenario, program.getValue(), Isolation.NAMESPACES)) {
            line.getErr().println(program.getKey() + ": running, logs in " + backend.logs());
            measure(scenario, backend, rows);
          }
        }
        results.put(program.getKey(), rows);
      } catch (IOException | IllegalStateException e) {
        line.getErr().println(program.getKey() + ": not measured: " + e.getMessage());
      }
    }
    line.getOut().print(results.isEmpty() ? "" : table(results));
    line.getOut().flush();
    return results.size() == programs.size() ? 0 : 1;
  }

  private static Scenario nodesOnly(Scenario all) {
    if (all.has(Kind.REPLACE) || all.has(Kind.HANG_HAZELCAST)) {
      throw new IllegalArgumentException("the faults replace and hang-hazelcast need Phial");
    }
    List<Step> steps =
        all.faults().stream().filter(step -> all.nodes().containsAll(step.members())).toList();
    if (steps.isEmpty()) {
      throw new IllegalArgumentException("the scenario has no fault that hits only nodes");
    }
    return new Scenario(
        "", all.cluster(), List.of(), all.warmUp(), all.duration(), steps, Map.of());
  }

  private Map<String, DetectorUnderTest> programs(Scenario scenario)
      throws IOException, InterruptedException {
    Map<String, DetectorUnderTest> all = new LinkedHashMap<>();
    all.put("phial", new DetectorUnderTest.Phial("", scenario.cluster().zones()));
    all.put(
        "phial-membership",
        new DetectorUnderTest.Adapter(
            JavaCommand.likeNode(
                Path.of(System.getProperty("java.home")),
                List.of(),
                LibraryMember.class.getName(),
                List.of())));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    for (String kind : BUILT_IN) {
      // The same collector, compiler and heap as Phial's nodes, so processor times are comparable.
      List<String> command =
          List.of(
              java,
              "-XX:+UseSerialGC",
              "-XX:TieredStopAtLevel=1",
              "-Xms48m",
              "-Xmx192m",
              // Hazelcast and ScaleCube's Netty 4.1 call Unsafe.
              JavaCommand.ALLOW_UNSAFE,
              "-jar",
              jar.toString(),
              kind);
      all.put(kind, new DetectorUnderTest.Adapter(command));
    }
    all.put("serf", new DetectorUnderTest.Adapter(List.of("sh", "-c", SERF, "sh")));
    adapters.forEach((key, command) ->
        all.put(
            key, new DetectorUnderTest.Adapter(List.of("sh", "-c", command + " \"$@\"", "sh"))));
    if (!all.keySet().containsAll(only)) {
      throw new IllegalArgumentException("--only must be among " + all.keySet() + ", was " + only);
    }
    all.keySet().removeIf(key -> !only.isEmpty() && !only.contains(key));
    if (!Files.exists(jar) && !Collections.disjoint(all.keySet(), BUILT_IN)) {
      throw new IllegalArgumentException(jar + " is missing; build it or set --adapters-jar");
    }
    if (all.containsKey("serf")
        && Tool.attempt(Duration.ofMinutes(1), List.of("sh", "-c", "command -v serf")).exitCode()
            != 0) {
      throw new IllegalArgumentException(
          "serf is missing; install it, or leave it out with --only");
    }
    String obstacle = NetLab.obstacle().orElse("");
    if (!obstacle.isEmpty()) {
      throw new IllegalArgumentException(obstacle);
    }
    return all;
  }

  /** Adds a scenario to the rows of one detector. Lower is always better. */
  private static void measure(Scenario scenario, RealBackend backend, Map<String, Double> rows)
      throws IOException, InterruptedException {
    Playback playback = new Playback(scenario, backend);
    playback.start();
    if (rows.isEmpty()) {
      measureIdle(backend, rows);
    }
    playback.play();
    rows.merge(
        "wrong suspicions", (double) playback.wrongAboutNodes(Event.Kind.SUSPECT), Double::sum);
    rows.merge("wrong deaths", (double) playback.wrongAboutNodes(Event.Kind.DEAD), Double::sum);
    for (int i = 0; i < scenario.faults().size(); i++) {
      Step step = scenario.faults().get(i);
      if (step.suspectedWithin() > 0) {
        rows.merge(
            step + ": suspected (s)", playback.detectionTime(i, Event.Kind.SUSPECT), Math::max);
      }
      if (step.deadWithin() > 0) {
        rows.merge(step + ": dead (s)", playback.detectionTime(i, Event.Kind.DEAD), Math::max);
      } else {
        rows.merge(
            "wrong deaths after " + step, (double) playback.wrongDeathsAfter(i), Double::sum);
      }
    }
  }

  private static void measureIdle(RealBackend backend, Map<String, Double> rows)
      throws IOException, InterruptedException {
    backend.runUntil(backend.now() + COMPILING);
    Usage before = Usage.of(backend);
    backend.runUntil(before.at() + IDLE);
    Usage after = Usage.of(backend);
    double memberSeconds = (after.at() - before.at()) * backend.nodes().size();
    rows.put(
        "idle traffic per member (kB/s)", (after.bytes() - before.bytes()) / 1e3 / memberSeconds);
    rows.put(
        "idle processor per member (ms/s)",
        (after.cpuMillis() - before.cpuMillis()) / memberSeconds);
  }

  /** The totals of all nodes so far. */
  private record Usage(double at, long bytes, long cpuMillis) {
    static Usage of(RealBackend backend) throws IOException, InterruptedException {
      long bytes = 0;
      long cpuMillis = 0;
      for (Member node : backend.nodes()) {
        bytes += node.bytesSent();
        cpuMillis += node.cpuTime().toMillis();
      }
      return new Usage(backend.now(), bytes, cpuMillis);
    }
  }

  /** Formats one column per detector, and one that names the best if there are several. */
  static String table(Map<String, Map<String, Double>> results) {
    List<List<String>> rows = new ArrayList<>(List.of(new ArrayList<>(List.of(""))));
    rows.get(0).addAll(results.keySet());
    rows.get(0).add("first");
    for (String measure : results.values().iterator().next().keySet()) {
      List<Double> values =
          results.values().stream().map(one -> one.getOrDefault(measure, Double.NaN)).toList();
      String format = measure.startsWith("wrong") ? "%.0f" : "%.2f";
      List<String> row = new ArrayList<>(List.of(measure));
      values.forEach(
          v -> row.add(v.isInfinite() ? "never" : String.format(Locale.ROOT, format, v)));
      String best = row.get(1 + values.indexOf(Collections.min(values)));
      List<String> first = new ArrayList<>();
      for (int i = 1; i < row.size(); i++) {
        if (row.get(i).equals(best)) {
          first.add(rows.get(0).get(i));
        }
      }
      row.add(first.size() == values.size() ? "tie" : String.join(", ", first));
      rows.add(row);
    }
    if (results.size() == 1) {
      rows.forEach(row -> row.remove(row.size() - 1));
    }
    return TextTable.of(rows);
  }
}
