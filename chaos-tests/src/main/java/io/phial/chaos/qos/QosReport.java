package io.phial.chaos.qos;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/** Formats scores as text or JSON. */
final class QosReport {
  /** The mistake rates at which detectors are compared. */
  static final double[] RATES = {1e-2, 1e-3, 1e-4};

  private static final int DIGITS = 6;
  private static final String HEADING =
      """

      %s, %d beats: the fastest setting with at most this mistake rate
      detector         at most  threshold   mistakes       rate     mean ms      p99 ms    worst ms   mistake ms
      """;
  private static final String CALIBRATION_HEADING =
      """

      observed -log10(mistakes / beats) where phi 2, 3, 4 was promised
      trace                detector              2      3      4
      """;

  private QosReport() {}

  /** One line of JSON for a score; numbers have six significant digits. */
  static String json(Score score) {
    ObjectNode line = JsonNodeFactory.instance.objectNode();
    line.put("trace", score.trace());
    line.put("detector", score.detector());
    line.put("threshold", number(score.threshold()));
    line.put("beats", score.beats());
    line.put("mistakes", score.mistakes());
    line.put("mistakeRate", number(score.mistakeRate()));
    line.put("mistakeDurationMeanMs", number(score.mistakeDurationMeanMs()));
    line.put("queryAccuracy", score.queryAccuracy());
    line.put("detectionMeanMs", number(score.detectionMeanMs()));
    line.put("detectionP99Ms", number(score.detectionP99Ms()));
    line.put("detectionWorstMs", number(score.detectionWorstMs()));
    return line.toString();
  }

  static BigDecimal number(double value) {
    BigDecimal rounded = new BigDecimal(value).round(new MathContext(DIGITS)).stripTrailingZeros();
    return rounded.scale() < 0 ? rounded.setScale(0) : rounded;
  }

  /** Formats the comparison at equal mistake rates, followed by the observed calibration. */
  static String table(List<Score> scores) {
    StringBuilder out = new StringBuilder();
    for (List<Score> part : Curves.grouped(scores, Score::trace)) {
      out.append(format(HEADING, part.get(0).trace(), part.get(0).beats()));
      for (List<Score> curve : Curves.all(part)) {
        for (double rate : RATES) {
          out.append(format("%-16s %-7.0e ", curve.get(0).detector(), rate));
          out.append(Curves.soonest(curve, rate).map(QosReport::row).orElse("      none\n"));
        }
      }
    }
    out.append(CALIBRATION_HEADING);
    for (List<Score> curve : Curves.all(scores)) {
      if (Curves.isPhi(curve.get(0).detector())) {
        out.append(format("%-20s %-16s", curve.get(0).trace(), curve.get(0).detector()));
        for (double phi : Curves.PROMISES) {
          out.append(format(" %6s", observed(curve, phi)));
        }
        out.append('\n');
      }
    }
    return out.toString();
  }

  private static String row(Score s) {
    return format(
        "%10s %10d %10.2e %11.1f %11.1f %11.1f %12.1f\n",
        number(s.threshold()).toPlainString(),
        s.mistakes(),
        s.mistakeRate(),
        s.detectionMeanMs(),
        s.detectionP99Ms(),
        s.detectionWorstMs(),
        s.mistakeDurationMeanMs());
  }

  private static String observed(List<Score> curve, double phi) {
    return Curves.at(curve, phi)
        .map(s -> s.mistakes() == 0 ? "none" : format("%.2f", Curves.observedPhi(s)))
        .orElse("-");
  }

  static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
