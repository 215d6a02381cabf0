package io.phial.chaos.claims;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot of one node's {@code /metrics}.
 *
 * @param samples by name with labels, exactly as printed
 */
public record MetricsSnapshot(Map<String, Double> samples) {

  /** A name, perhaps labels (whose values may hold blanks), a number, perhaps a time stamp. */
  private static final Pattern SAMPLE =
      Pattern.compile("([a-zA-Z_:][\\w:]*(?:\\{.*\\})?) ([-+\\w.]+)(?: \\d+)?");

  /** Reads the Prometheus text format; lines that are no sample are skipped. */
  public static MetricsSnapshot parse(String text) {
    Map<String, Double> samples = new HashMap<>();
    for (String line : text.split("\n", -1)) {
      Matcher sample = SAMPLE.matcher(line.strip());
      if (!line.startsWith("#") && sample.matches()) {
        samples.put(sample.group(1), number(sample.group(2)));
      }
    }
    return new MetricsSnapshot(samples);
  }

  private static double number(String text) {
    return switch (text) {
      case "+Inf" -> Double.POSITIVE_INFINITY;
      case "-Inf" -> Double.NEGATIVE_INFINITY;
      default -> Double.parseDouble(text);
    };
  }

  /** Sums the samples whose name and labels contain a match for the pattern. */
  public double sum(Pattern names) {
    return samples.entrySet().stream()
        .filter(sample -> names.matcher(sample.getKey()).find())
        .mapToDouble(Map.Entry::getValue)
        .sum();
  }
}
