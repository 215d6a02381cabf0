package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.Curves.PROMISES;

import io.phial.chaos.benchmark.detectors.DetectorKind;
import java.util.Locale;

/** Formats the scores on one trace as text. */
final class QosReport {
  /** The mistake rates at which detectors are compared. */
  static final double[] RATES = {1e-2, 1e-3, 1e-4};

  private static final String COLUMNS =
      "detector         at most  threshold   mistakes       rate     mean ms      p99 ms    worst ms   mistake ms\n";

  private QosReport() {}

  /** Formats the comparison at equal mistake rates, followed by the mistakes at each phi. */
  static String table(Curves all) {
    Score any = all.scores().get(0);
    StringBuilder out = new StringBuilder(format("\n%s, %d beats: ", any.trace(), any.beats()));
    out.append("the fastest setting with at most this mistake rate\n" + COLUMNS);
    for (DetectorKind kind : DetectorKind.values()) {
      for (double rate : RATES) {
        out.append(format("%-16s %-7.0e ", kind.label(), rate));
        out.append(all.of(kind).soonest(rate).map(QosReport::row).orElse("      none\n"));
      }
    }
    out.append("mistakes at phi 2, 3 and 4 as a multiple of 10^-phi");
    for (DetectorKind kind : DetectorKind.PHI) {
      out.append(format("\n%-16s", kind.label()));
      for (double phi : PROMISES) {
        Score score = all.of(kind).at(phi).orElseThrow();
        out.append(format(" %8.2f", score.mistakes() / score.promised()));
      }
    }
    return out + "\n";
  }

  private static String row(Score s) {
    return format("%10.5g %10d %10.2e", s.threshold(), s.mistakes(), s.mistakeRate())
        + format(" %11.1f %11.1f", s.detectionMeanMs(), s.detectionP99Ms())
        + format(" %11.1f %12.1f\n", s.detectionWorstMs(), s.mistakeDurationMeanMs());
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would be one more dependency.
  static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
