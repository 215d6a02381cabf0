package io.phial.chaos.qos;

import static io.phial.chaos.detectors.DetectorKind.CALIBRATED_PHI;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.phial.chaos.detectors.DetectorKind;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares detection times at equal mistake rates. Each classic detector uses its best threshold
 * for the trace, chosen in hindsight.
 */
@ClaimSuite
@Tag("phi")
class DetectionClaims {
  private static final List<DetectorKind> CLASSIC =
      List.copyOf(EnumSet.complementOf(EnumSet.of(CALIBRATED_PHI)));

  @ParameterizedTest
  @EnumSource(names = {"LAN", "BURSTS", "MOBILE", "MIXED", "SHIFT"})
  void commonNetworks(TraceKind kind, Claims claims) throws IOException {
    boolean isQuick = claims.isQuick();
    // A rate of 1e-4 gives only 20 mistakes in a quick run, too few to compare.
    double[] rates = isQuick ? new double[] {1e-3} : new double[] {1e-3, 1e-4};
    Trace trace = trace(kind, claims);
    List<Evaluator> evaluators = new ArrayList<>(trace.evaluators(CLASSIC));
    // The classic detectors have many settings, so their detection time is sampled.
    evaluators.forEach(classic -> classic.crashEvery = 7);
    // Try Phial densely around the target rates, and at a few much higher thresholds.
    DoubleStream near = isQuick ? steps(2.5, 3.52, 0.1) : steps(2.3, 5.02, 0.1);
    DoubleStream far = isQuick ? steps(4, 8, 0.5) : steps(5.25, 8, 0.25);
    evaluators.addAll(Evaluator.of(CALIBRATED_PHI, DoubleStream.concat(near, far).toArray()));
    List<Score> scores = Curves.part(trace.name(), trace.sweep(evaluators, rates));
    double worst = 0;
    for (double rate : rates) {
      double ratio =
          Curves.soonest(Curves.of(CALIBRATED_PHI, scores), rate)
              .map(own -> own.detectionMeanMs() / rivalMillis(scores, rate))
              .orElse(Double.POSITIVE_INFINITY);
      worst = Math.max(worst, ratio);
    }
    String text =
        "mean detection time relative to the best-tuned classic detector at %s false suspicions per beat: %s trace"
            .formatted(isQuick ? "10^-3" : "10^-3 and 10^-4", kind.label());
    boolean hasNoBestSetting = kind == TraceKind.MIXED || kind == TraceKind.SHIFT;
    claims.atMost(text, hasNoBestSetting ? 1 : 1.15, "times", worst);
  }

  @Tag(ClaimSuite.SLOW)
  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"LAN", "BURSTS", "MOBILE", "MIXED", "SHIFT"})
  void otherNetworks(TraceKind kind, Claims claims) throws IOException {
    commonNetworks(kind, claims);
  }

  @ParameterizedTest
  @CsvSource({"BURSTS, loss", "PAUSES, queued beats"})
  void afterBursts(TraceKind kind, String what, Claims claims) throws IOException {
    List<Evaluator> evaluators = Evaluator.of(CALIBRATED_PHI, 3, 4);
    // Deadlines also vary while a cohort is young, which this claim is not about.
    evaluators.forEach(evaluator -> evaluator.warmUpBeats = 500);
    List<Score> scores = trace(kind, claims).scores(evaluators);
    double worst = Curves.max(scores, s -> s.detectionWorstMs() / s.detectionMeanMs());
    String text = "worst detection time relative to the mean after bursts of " + what;
    claims.atMost(text + ", at phi 3 and 4", 1.5, "times", worst);
  }

  /** The recordings of real networks are not part of the project; see docs/qos.md. */
  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource
  void recordings(File file, Claims claims) throws IOException {
    Trace trace = new RecordedTrace(file.toPath(), TimeUnitOfTrace.MS, 0);
    List<Score> classic = trace.scores(trace.evaluators(CLASSIC));
    double mistakes = 0;
    double detection = 0;
    for (Score own : trace.scores(Evaluator.of(CALIBRATED_PHI, Curves.PROMISES))) {
      double rival = rivalMillis(classic, own.mistakeRate());
      mistakes = Math.max(mistakes, CalibrationClaims.perCentOfLimit(List.of(own)));
      detection = Math.max(detection, own.detectionMeanMs() / rival);
      claims.note(
          QosReport.format(
              "phi %.0f: %.2f times the promised mistakes; detection %.0f ms, best other %.0f ms",
              own.threshold(),
              own.mistakes() / Curves.promised(own),
              own.detectionMeanMs(),
              rival));
    }
    String name = "recording " + file.getName();
    claims.atMost(CalibrationClaims.LIMIT + name, 100, "%", mistakes);
    String text =
        "mean detection time at phi 2, 3 and 4, relative to the best-tuned classic detector with no more mistakes: ";
    claims.atMost(text + name, 1.15, "times", detection);
  }

  static Stream<File> recordings() {
    String directory = System.getenv("PHIAL_RECORDINGS");
    if (directory == null) {
      return Stream.empty();
    }
    File[] files = new File(directory).listFiles((in, name) -> name.matches(".+\\.csv(\\.[gx]z)?"));
    if (files == null || files.length == 0) {
      throw new IllegalArgumentException(
          "PHIAL_RECORDINGS must name a directory with CSV files, was " + directory);
    }
    return Stream.of(files).sorted();
  }

  private static Trace trace(TraceKind kind, Claims claims) {
    return kind.generate(claims.seed(), claims.isQuick() ? 200_000 : 1_000_000);
  }

  private static DoubleStream steps(double from, double to, double step) {
    return DoubleStream.iterate(from, t -> t <= to, t -> t + step);
  }

  /** Returns infinity if no classic detector makes so few mistakes. */
  private static double rivalMillis(List<Score> scores, double rate) {
    return Curves.bestRival(scores, rate)
        .map(Score::detectionMeanMs)
        .orElse(Double.POSITIVE_INFINITY);
  }
}
