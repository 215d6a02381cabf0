package io.phial.chaos.qos;

import static io.phial.chaos.qos.QosReport.format;

import io.phial.chaos.detectors.DetectorKind;
import java.util.List;
import java.util.Optional;

/** Says in sentences what each threshold gives on a recorded trace. */
final class ThresholdAdvice {
  private static final double[] THRESHOLDS = {2, 3, 4, 6, 8};

  private ThresholdAdvice() {}

  /** Returns a paragraph per threshold, or nothing if Phial's detector did not run. */
  static String text(List<Score> scores, RecordedTrace trace) {
    List<Score> own = Curves.of(DetectorKind.CALIBRATED_PHI, scores);
    if (own.isEmpty()) {
      return "";
    }
    StringBuilder out = new StringBuilder();
    out.append(
        format(
            "%s. Gaps between beats: %,d. Senders, including restarts: %,d. Usual interval: %s.\n",
            trace.name(),
            own.get(0).beats(),
            trace.clients(),
            duration(trace.intervalNanos() / Score.MILLI)));
    trace.notes().forEach(note -> out.append(note).append('\n'));
    out.append("All senders count as alive, so every suspicion is a mistake.\n");
    out.append("Phial starts cold. The other detectors get their best setting in hindsight.\n");
    for (double phi : THRESHOLDS) {
      Curves.at(own, phi).ifPresent(score -> out.append(paragraph(score, scores)));
    }
    return out.toString();
  }

  private static String paragraph(Score own, List<Score> scores) {
    double phi = own.threshold();
    String role =
        phi == 4 ? " (the default for SUSPECT)" : phi == 8 ? " (the default for DEAD)" : "";
    double promised = Curves.promised(own);
    String promise =
        promised < 1
            ? "The trace is too short to test this threshold."
            : format("The threshold promises about %,.0f.", promised);
    Optional<Score> fixed =
        Curves.soonest(Curves.of(DetectorKind.FIXED, scores), own.mistakeRate());
    Optional<Score> classic = Curves.bestRival(scores, own.mistakeRate());
    return format(
            "\nAt phi %.0f%s, Phial makes %s. %s\n  It notices a crash after %s on average.\n",
            phi, role, mistakes(own), promise, duration(own.detectionMeanMs()))
        + fixed
            .map(s -> rival("A fixed timeout of " + duration(1000 * s.threshold()), s))
            .orElse("  No fixed timeout that was tried makes so few mistakes.\n")
        + classic
            .filter(s -> !s.detector().equals(DetectorKind.FIXED.label()))
            .map(s -> rival("The best classic detector, " + s.detector() + ",", s))
            .orElse(
                fixed.isPresent() ? "  No classic detector does better than that timeout.\n" : "");
  }

  private static String rival(String name, Score score) {
    return format(
        "  %s makes %s and notices a crash after %s.\n",
        name, mistakes(score), duration(score.detectionMeanMs()));
  }

  private static String mistakes(Score score) {
    return score.mistakes() == 1 ? "1 mistake" : format("%,d mistakes", score.mistakes());
  }

  private static String duration(double millis) {
    if (millis < 1_000) {
      return format(millis < 10 ? "%.2f ms" : "%.0f ms", millis);
    }
    if (millis < 120_000) {
      return format("%.2f s", millis / 1_000);
    }
    return millis < 7_200_000
        ? format("%.1f min", millis / 60_000)
        : format("%.1f h", millis / 3_600_000);
  }
}
