package io.phial.chaos.qos;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.detectors.DetectorKind;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks mistakes and detection time on recordings of real networks, from a cold start. The
 * recordings are not part of the project; docs/qos.md says where to find ours.
 */
public final class RecordingClaims {
  /** The environment variable that names a directory of recordings. */
  public static final String DIRECTORY_VARIABLE = "PHIAL_RECORDINGS";

  private record Recording(Path file, Claim mistakes, Claim detection) {}

  private final List<Recording> recordings = new ArrayList<>();

  /**
   * Creates two claims for each {@code .csv}, {@code .csv.gz} and {@code .csv.xz} file.
   *
   * @param directory null for no claims
   * @throws IllegalArgumentException if the directory has no such file
   */
  public RecordingClaims(String area, @Nullable String directory) {
    if (directory == null) {
      return;
    }
    File[] files = new File(directory).listFiles((in, name) -> name.matches(".+\\.csv(\\.[gx]z)?"));
    if (files == null || files.length == 0) {
      throw new IllegalArgumentException(
          DIRECTORY_VARIABLE + " must name a directory with CSV files, was " + directory);
    }
    Stream.of(files).sorted().forEach(file -> recordings.add(recording(area, file)));
  }

  private static Recording recording(String area, File file) {
    String name = ": recording " + file.getName();
    String detection =
        "mean detection time at phi 2, 3 and 4, relative to the best-tuned classic detector with no more mistakes";
    return new Recording(
        file.toPath(),
        CalibrationClaims.withinLimit(area, name),
        new Claim(area, detection + name, Bound.atMost(1.15), "times"));
  }

  /** All claims, in display order. */
  public List<Claim> claims() {
    return recordings.stream().flatMap(one -> Stream.of(one.mistakes(), one.detection())).toList();
  }

  /** Measures all claims. */
  public void measure(Ledger ledger) throws IOException, InterruptedException {
    try (QosRun run = new QosRun(Runtime.getRuntime().availableProcessors())) {
      for (Recording recording : recordings) {
        long start = System.nanoTime();
        List<Score> scores = scores(run, recording.file());
        double mistakes = 0;
        double detection = 0;
        for (Score own : Curves.of(DetectorKind.CALIBRATED_PHI, scores)) {
          double rival =
              Curves.bestRival(scores, own.mistakeRate())
                  .map(Score::detectionMeanMs)
                  .orElse(Double.POSITIVE_INFINITY);
          mistakes = Math.max(mistakes, CalibrationClaims.perCentOfLimit(List.of(own)));
          detection = Math.max(detection, own.detectionMeanMs() / rival);
          ledger.note(note(own, rival));
        }
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        ledger.measured(recording.mistakes(), mistakes, took);
        ledger.measured(recording.detection(), detection, took);
      }
    }
  }

  private static List<Score> scores(QosRun run, Path file)
      throws IOException, InterruptedException {
    try (RecordedTrace trace = new RecordedTrace(file, TimeUnitOfTrace.MS, 0)) {
      double seconds = trace.intervalNanos() / (double) Schedule.SECOND;
      List<Evaluator> evaluators = new ArrayList<>();
      for (DetectorKind kind : DetectorKind.values()) {
        boolean isOwn = kind == DetectorKind.CALIBRATED_PHI;
        double[] thresholds = isOwn ? Curves.PROMISES : Thresholds.of(kind, seconds);
        evaluators.addAll(Evaluator.of(kind, thresholds, trace.clients()));
      }
      return run.scores(trace, evaluators);
    }
  }

  private static String note(Score own, double rivalMillis) {
    return String.format(
        Locale.ROOT,
        "%s at phi %.0f: %d mistakes, %.2f times the promise; detection %.0f ms, best other %.0f ms",
        own.trace(),
        own.threshold(),
        own.mistakes(),
        own.mistakes() / Curves.promised(own),
        own.detectionMeanMs(),
        rivalMillis);
  }
}
