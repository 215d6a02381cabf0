package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.detectors.DetectorKind.PHIAL;
import static io.phial.chaos.benchmark.qos.QosReport.format;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes the effect of each threshold on a recorded trace. */
final class ThresholdAdvice {
  private ThresholdAdvice() {}

  /** Returns an introduction and a paragraph per threshold. */
  static String text(Curves all, RecordedTrace trace) {
    List<String> lines = new ArrayList<>();
    lines.add(
        format(
            "%s. Gaps between beats: %,d. Senders, including restarts: %,d. Usual interval: %s.",
            trace.name(),
            all.scores().get(0).beats(),
            trace.clients(),
            duration(trace.intervalNanos() / 1e6)));
    lines.addAll(trace.notes());
    lines.add("All senders count as alive, so every suspicion is a mistake.");
    lines.add("Phial starts cold. The other detectors get their best setting in hindsight.");
    for (int phi : List.of(2, 3, 4, 6, 8)) {
      lines.add(paragraph(phi, all));
    }
    return String.join("\n", lines);
  }

  private static String paragraph(int phi, Curves all) {
    Score own = all.of(PHIAL).at(phi).orElseThrow();
    String role =
        phi == 4 ? " (the default for SUSPECT)" : phi == 8 ? " (the default for DEAD)" : "";
    String promise =
        own.promised() < 1
            ? "The trace is too short to test this threshold."
            : format("An exact phi would make about %,.0f.", own.promised());
    Optional<Score> fixed = all.of(DetectorKind.FIXED).soonest(own.mistakeRate());
    Optional<Score> classic = all.classic().soonest(own.mistakeRate());
    return format(
            "\nAt phi %d%s, Phial makes %s. %s\n  It notices a crash after %s on average.",
            phi, role, mistakes(own), promise, duration(own.detectionMeanMs()))
        + fixed
            .map(s -> rival("A fixed timeout of " + duration(1000 * s.threshold()), s))
            .orElse("\n  No fixed timeout that was tried makes so few mistakes.")
        + classic
            .filter(s -> !classic.equals(fixed))
            .map(s -> rival("The best classic detector, " + s.detector() + ",", s))
            .orElse(
                fixed.isEmpty() ? "" : "\n  No classic detector does better than that timeout.");
  }

  private static String rival(String name, Score score) {
    return format(
        "\n  %s makes %s and notices a crash after %s.",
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
