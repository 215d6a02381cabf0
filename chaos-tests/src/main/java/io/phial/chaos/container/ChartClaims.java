package io.phial.chaos.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the node chart with a real Helm. Needs no cluster. */
@ClaimSuite
@Tag("kubernetes")
class ChartClaims {
  Charts charts;

  @BeforeAll
  void copyCharts(@TempDir Path dir) throws IOException {
    charts = new Charts(dir);
  }

  @Test
  void valueSets(Claims claims) throws IOException {
    List<String> sets = new ArrayList<>(List.of("{}"));
    for (String file : charts.valueFiles()) {
      sets.add(charts.read(file));
    }
    List<String> problems = new ArrayList<>();
    for (String values : sets) {
      assertTrue(charts.lints(Charts.NODES, values), "Helm's lint rejects these values: " + values);
      problems.addAll(ChartReview.of(Manifests.of(charts.nodes(values))));
    }
    String text = "chart value sets that Helm lints and renders, including the defaults";
    claims.atLeast(text, 9, "", sets.size());
    text = "schema violations and mismatched selectors, ports, probes or volumes";
    none(claims, text + " in the rendered chart", problems);
  }

  @Test
  void misspelledValues(Claims claims) throws IOException {
    List<String> accepted = acceptedTypos(Manifests.parse(charts.read("values.yaml")), "%s");
    none(claims, "misspelled chart values that Helm does not reject by name", accepted);
  }

  /** Misspells each key in turn. The format puts a value at the place of these defaults. */
  private List<String> acceptedTypos(JsonNode defaults, String format) throws IOException {
    List<String> accepted = new ArrayList<>();
    for (Map.Entry<String, JsonNode> entry : defaults.properties()) {
      String typo = entry.getKey() + "x";
      String values = String.format(Locale.ROOT, format, "{" + typo + ": 1}");
      try {
        charts.nodes(values);
        accepted.add(values);
      } catch (RuntimeException e) {
        if (!String.valueOf(e.getMessage()).contains("'" + typo + "'")) {
          accepted.add(values + ": " + e.getMessage());
        }
      }
      accepted.addAll(
          acceptedTypos(
              entry.getValue(),
              String.format(Locale.ROOT, format, "{" + entry.getKey() + ": %s}")));
    }
    return accepted;
  }

  /** Claims that there are no problems. If there are some, the failure names them. */
  static void none(Claims claims, String text, Collection<String> problems) {
    claims.none(text, "", problems.size());
    assertEquals(List.of(), problems.stream().limit(10).toList(), text);
  }
}
