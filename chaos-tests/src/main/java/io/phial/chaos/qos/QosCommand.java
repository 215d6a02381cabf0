package io.phial.chaos.qos;

import io.phial.chaos.detectors.DetectorKind;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code phial-chaos qos}: every detector over the same beats. */
@Command(
    name = "qos",
    mixinStandardHelpOptions = true,
    description = {
      "Compares all detectors on the same generated or recorded beats.",
      "Reports detection time, mistakes, query accuracy and calibration for a range"
          + " of thresholds. The same seed gives identical output. Progress goes to"
          + " standard error, results to standard output."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {"0:done", "2:bad usage, or the recorded trace cannot be read"})
public final class QosCommand implements Callable<Integer> {
  private static final long BEATS_MIN = 100;
  private static final long BEATS_MAX = 100_000_000L;

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--seed",
      paramLabel = "S",
      defaultValue = "1",
      description = "Seed of the generated traces (default ${DEFAULT-VALUE}).")
  private long seed;

  @Option(
      names = "--beats",
      paramLabel = "N",
      defaultValue = "1000000",
      description =
          "Beats sent in each generated trace, 100 to 100000000 (default ${DEFAULT-VALUE}).")
  private long beats;

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description = "Names of the generated traces or detectors to run (default: all).")
  private List<String> only = new ArrayList<>();

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description = {
        "Replay a recorded trace instead, and say what each threshold gives there.",
        "The file is CSV, plain or as .gz or .xz: client, sequence, send time (may be empty),"
            + " arrival time (empty when lost). Times are milliseconds unless a header or --unit"
            + " says otherwise."
      })
  private @Nullable Path trace;

  @Option(
      names = "--unit",
      paramLabel = "UNIT",
      defaultValue = "ms",
      description = "Time unit of the recorded trace: ns, us, ms, s (default ${DEFAULT-VALUE}).")
  private String unit = "ms";

  @Option(
      names = "--interval-ms",
      paramLabel = "MS",
      defaultValue = "0",
      description = "Heartbeat interval of the recorded trace; 0 infers it from the first beats.")
  private double intervalMillis;

  @Option(names = "--details", description = "With --trace, also print a table of all detectors.")
  private boolean details;

  @Option(names = "--json", description = "One line of JSON per trace, detector and threshold.")
  private boolean json;

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Also write a self-contained HTML page with plots.")
  private @Nullable Path html;

  @Override
  public Integer call() throws IOException {
    checkUsage();
    PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
    List<DetectorKind> kinds = selected(DetectorKind.values(), DetectorKind::label);
    List<Score> scores = new ArrayList<>();
    if (trace != null) {
      scores.addAll(recorded(trace, kinds, out));
    } else {
      for (TraceKind kind : selected(TraceKind.values(), TraceKind::label)) {
        say(kind.label() + ": " + kind.description());
        Trace generated = kind.generate(seed, beats);
        scores.addAll(generated.sweep(generated.evaluators(kinds), QosReport.RATES));
      }
    }
    if (json) {
      scores.forEach(score -> out.println(QosReport.json(score)));
    } else if (trace == null || details || !kinds.contains(DetectorKind.CALIBRATED_PHI)) {
      out.print(QosReport.table(scores));
    }
    out.flush();
    if (html != null) {
      Files.writeString(html, QosPage.html(scores, origin()));
    }
    return 0;
  }

  private void checkUsage() {
    if (beats < BEATS_MIN || beats > BEATS_MAX) {
      throw usage("--beats must be " + BEATS_MIN + " to " + BEATS_MAX + ", was " + beats);
    }
    if (!(intervalMillis >= 0 && intervalMillis <= 7 * 86_400_000.0)) {
      throw usage("--interval-ms must be 0 to 604800000, was " + intervalMillis);
    }
    Stream<String> traces = Stream.of(TraceKind.values()).map(TraceKind::label);
    List<String> known =
        Stream.concat(traces, Stream.of(DetectorKind.values()).map(DetectorKind::label)).toList();
    for (String name : only) {
      if (!known.contains(name)) {
        throw usage("--only must name one of " + String.join(", ", known) + ", was " + name);
      }
    }
  }

  /** Returns those that {@code --only} names, or all if it names none of them. */
  private <T> List<T> selected(T[] all, Function<T, String> label) {
    List<T> named = Stream.of(all).filter(one -> only.contains(label.apply(one))).toList();
    return named.isEmpty() ? List.of(all) : named;
  }

  private List<Score> recorded(Path file, List<DetectorKind> kinds, PrintWriter out) {
    try {
      var source = new RecordedTrace(file, unitOfTrace(), (long) (intervalMillis * Score.MILLI));
      say("replaying " + source.name());
      List<Score> scores = source.sweep(source.evaluators(kinds), QosReport.RATES);
      if (scores.get(0).beats() == 0) {
        throw new IOException("no client has two beats with rising sequence numbers");
      }
      if (!json) {
        out.print(ThresholdAdvice.text(scores, source));
      }
      return scores;
    } catch (NoSuchFileException e) {
      throw usage("--trace " + file + ": no such file");
    } catch (IOException e) {
      throw usage("--trace " + file + ": " + e.getMessage());
    }
  }

  private TimeUnitOfTrace unitOfTrace() {
    return Arrays.stream(TimeUnitOfTrace.values())
        .filter(u -> u.suffix().equals(unit))
        .findFirst()
        .orElseThrow(() -> usage("--unit must be ns, us, ms or s, was " + unit));
  }

  /** Where the beats come from, for the page. */
  private String origin() {
    return trace != null
        ? "recorded trace " + trace.getFileName()
        : "generated, seed " + seed + ", " + beats + " beats sent in each trace";
  }

  private void say(String line) {
    Objects.requireNonNull(spec).commandLine().getErr().append(line).append('\n').flush();
  }

  private ParameterException usage(String message) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
  }
}
