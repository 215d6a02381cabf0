package io.phial.chaos.claims.runner;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A result in the report: a claim with one sample per run, or a test that did not finish.
 *
 * @param samples empty for a test that did not finish
 * @param problem why it did not finish; empty for a claim
 */
record ClaimResult(String area, String text, List<Measurement> samples, String problem) {
  static final List<String> HEADER = List.of("claim", "bound", "median", "worst", "holds");
  static final String HOLDS = "yes";
  static final String FAILED = "NO";
  static final String NOT_MEASURED = "not measured";

  /** Returns a text that starts with one of the three outcomes above. */
  String outcome() {
    return samples.isEmpty() ? problem : worst().holds() ? HOLDS : FAILED;
  }

  private Measurement worst() {
    return Collections.max(samples, Comparator.comparingDouble(Measurement::excess));
  }

  /** Returns the cells that {@link #HEADER} names. */
  List<String> cells() {
    if (samples.isEmpty()) {
      return List.of(text, "-", "-", "-", problem);
    }
    Measurement worst = worst();
    double[] sorted = samples.stream().mapToDouble(Measurement::value).sorted().toArray();
    return List.of(
        text,
        worst.sign() + " " + worst.withUnit(worst.bound()),
        worst.withUnit(sorted[(sorted.length - 1) / 2]),
        worst.withUnit(worst.value()),
        outcome());
  }

  /** Returns one line of JSON. Its {@code ok} is null if the claim was not measured. */
  String json() {
    ObjectNode line = Claims.JSON.createObjectNode().put("area", area).put("claim", text);
    line.put("ok", problem.startsWith(NOT_MEASURED) ? null : (Boolean) outcome().equals(HOLDS));
    if (samples.isEmpty()) {
      return line.put("reason", problem).toString();
    }
    Measurement worst = worst();
    return line.put("bound", worst.sign() + " " + Measurement.format(worst.bound()))
        .put("measured", Double.isFinite(worst.value()) ? (Double) worst.value() : null)
        .put("unit", worst.unit())
        .toString();
  }

  /** Counts outcomes in one sentence. */
  static String summary(List<String> outcomes) {
    long held = outcomes.stream().filter(HOLDS::equals).count();
    long failed = outcomes.stream().filter(outcome -> outcome.startsWith(FAILED)).count();
    return "%s claims: %s hold, %s failed, %s could not be measured"
        .formatted(outcomes.size(), held, failed, outcomes.size() - held - failed);
  }
}
