package io.phial.chaos.benchmark.qos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code phial-chaos qos}: every detector over the same beats. */
@Command(
    name = "qos",
    mixinStandardHelpOptions = true,
    description = {
      "Compares all detectors on the same generated or recorded beats.",
      "Reports detection time, mistakes and query accuracy for many thresholds.",
      "Progress goes to standard error. docs/contributing/accuracy.md describes the traces and the file format."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {"0:done", "2:bad usage, or the recorded trace cannot be read"})
public final class QosCommand extends Subcommand {
  @Option(names = "--seed", description = "The same seed gives the same output (default 1).")
  private long seed = 1;

  @Option(names = "--beats", description = "Beats in each generated trace (default 1000000).")
  private long beats = 1_000_000;

  @Option(names = "--only", split = ",", description = "Traces to generate (default: all).")
  private List<TraceKind> traces = List.of();

  @Option(names = "--trace", description = "Replay this CSV file instead, plain or as .gz or .xz.")
  private @Nullable Path file;

  @Option(names = "--unit", description = "Time unit of --trace: ns, us, ms (default) or s.")
  private String unit = "ms";

  @Option(names = "--interval-ms", description = "Beat interval of --trace (default: inferred).")
  private double millis;

  @Option(names = "--details", description = "With --trace, also print a table of all detectors.")
  private boolean details;

  @Option(names = "--json", description = "One line of JSON per trace, detector and threshold.")
  private boolean json;

  @Option(names = "--html", description = "Also write a self-contained HTML page with plots.")
  private @Nullable Path page;

  @Override
  public Integer call() throws IOException {
    require(beats >= 100 && beats <= 100_000_000, "--beats must be 100 to 100000000, was " + beats);
    require(
        millis >= 0 && millis <= 6.048e8, "--interval-ms must be 0 to 604800000, was " + millis);
    require(unit.matches("[num]?s"), "--unit must be ns, us, ms or s, was " + unit);
    List<TraceKind> kinds = traces.isEmpty() ? List.of(TraceKind.values()) : traces;
    List<Curves> all =
        file != null
            ? List.of(recorded(file))
            : kinds.stream().map(kind -> sweep(kind.generate(seed, beats))).toList();
    PrintWriter out = commandLine().getOut();
    ObjectMapper mapper = new ObjectMapper();
    for (Curves curves : all) {
      if (json) {
        curves.scores().forEach(score -> out.println(mapper.<JsonNode>valueToTree(score)));
      } else if (file == null || details) {
        out.print(QosReport.table(curves));
      }
    }
    out.flush();
    if (page != null) {
      String origin = file != null ? "A recorded trace" : "Generated from seed " + seed;
      Files.writeString(page, QosPage.html(all, origin));
    }
    return 0;
  }

  private Curves recorded(Path csv) {
    try {
      TimeUnit times = TraceColumns.unitOf(unit).orElseThrow();
      RecordedTrace trace = new RecordedTrace(csv, times, (long) (millis * 1e6));
      Curves curves = sweep(trace);
      if (curves.scores().get(0).beats() == 0) {
        throw new IllegalArgumentException("no client has two beats with rising sequence numbers");
      }
      if (!json) {
        commandLine().getOut().println(ThresholdAdvice.text(curves, trace));
      }
      return curves;
    } catch (IllegalArgumentException e) {
      throw usage("--trace " + csv + ": " + e.getMessage());
    }
  }

  private Curves sweep(Trace trace) {
    say("replaying " + trace.name());
    return trace.sweep(trace.evaluators(List.of(DetectorKind.values())), QosReport.RATES);
  }
}
