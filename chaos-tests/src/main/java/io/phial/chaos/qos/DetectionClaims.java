package io.phial.chaos.qos;

import static io.phial.chaos.detectors.DetectorKind.CALIBRATED_PHI;
import static io.phial.chaos.detectors.DetectorKind.CLASSIC;
import static io.phial.chaos.qos.Curves.PROMISES;
import static io.phial.chaos.qos.QosReport.format;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares detection times at equal mistake rates. Each classic detector uses its best threshold
 * for the trace, chosen in hindsight.
 */
@ClaimSuite
@Tag("phi")
class DetectionClaims {
  @ParameterizedTest
  @EnumSource(names = {"LAN", "BURSTS", "MOBILE", "MIXED", "SHIFT"})
  void generatedNetworks(TraceKind kind, Claims claims) {
    double rate = 1e-3;
    Trace trace = kind.generate(claims.seed(), 200_000);
    List<Evaluator> evaluators = new ArrayList<>(trace.evaluators(CLASSIC));
    // The classic detectors have many settings, so their detection time is sampled.
    evaluators.forEach(classic -> classic.crashEvery = 7);
    // Try Phial densely around the target rate, and at a few much higher thresholds.
    DoubleStream near = steps(2.5, 3.52, 0.1);
    DoubleStream far = steps(4, 8, 0.5);
    evaluators.addAll(Evaluator.of(CALIBRATED_PHI, DoubleStream.concat(near, far).toArray()));
    Curves all = trace.sweep(evaluators, rate);
    double ratio = all.of(CALIBRATED_PHI).soonestMillis(rate) / all.classic().soonestMillis(rate);
    String text =
        "mean detection time relative to the best-tuned classic detector at 10^-3 false suspicions per beat, on each of five generated networks";
    claims.atMost(text, 1.15, "times", ratio);
  }

  /** The recordings of real networks are not part of the project; see docs/qos.md. */
  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource
  void recordings(File file, Claims claims) {
    Trace trace = new RecordedTrace(file.toPath(), TimeUnit.MILLISECONDS, 0);
    Curves classic = new Curves(trace.scores(trace.evaluators(CLASSIC)));
    double mistakes = 0;
    double detection = 0;
    for (Score own : trace.phialScores(sequence -> true, PROMISES)) {
      double rival = classic.soonestMillis(own.mistakeRate());
      mistakes = Math.max(mistakes, CalibrationClaims.perCentOfLimit(List.of(own)));
      detection = Math.max(detection, own.detectionMeanMs() / rival);
      double times = own.mistakes() / own.promised();
      String note = format("phi %.0f: %.2f times the promised mistakes; ", own.threshold(), times);
      claims.note(
          note + format("detection %.0f ms, best other %.0f ms", own.detectionMeanMs(), rival));
    }
    String name = "each recording of a real network";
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

  private static DoubleStream steps(double from, double to, double step) {
    return DoubleStream.iterate(from, t -> t <= to, t -> t + step);
  }
}
