package io.phial.chaos.container;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Checks the node chart with a real Helm. Needs no cluster. */
final class ChartClaims {
  static final Claim SETS =
      claim(
          "chart value sets that Helm lints and renders, including the defaults", Bound.atLeast(9));
  static final Claim PROBLEMS =
      claim(
          "schema violations and mismatched selectors, ports, probes or volumes in the"
              + " rendered chart",
          Bound.exactly(0));
  static final Claim TYPOS =
      claim("misspelled chart values that Helm does not reject by name", Bound.exactly(0));
  static final List<Claim> ALL = List.of(SETS, PROBLEMS, TYPOS);

  private ChartClaims() {}

  private static Claim claim(String text, Bound bound) {
    return new Claim(KubernetesArea.AREA, text, bound, "");
  }

  static void measure(Ledger ledger) throws IOException {
    long begun = System.nanoTime();
    Optional<String> missing = Charts.missing();
    if (missing.isPresent()) {
      ALL.forEach(claim -> ledger.unmeasured(claim, missing.get(), Duration.ZERO));
      return;
    }
    try (Charts charts = new Charts()) {
      List<String> problems = new ArrayList<>();
      int sets = 0;
      for (Path[] values : sets(charts)) {
        sets += charts.lints(charts.nodes(), values) ? 1 : 0;
        problems.addAll(
            ChartReview.of(new Manifests(charts.render(charts.nodes(), "rel", "ns", values))));
      }
      List<String> typos = typos(charts);
      problems.forEach(problem -> ledger.note("  " + problem));
      typos.forEach(typo -> ledger.note("  not rejected: " + typo));
      Duration took = Duration.ofNanos(System.nanoTime() - begun);
      ledger.measured(SETS, sets, took);
      ledger.measured(PROBLEMS, problems.size(), took);
      ledger.measured(TYPOS, typos.size(), took);
    }
  }

  /** Returns the defaults and each values file that ships with the chart. */
  static List<Path[]> sets(Charts charts) throws IOException {
    List<Path[]> sets = new ArrayList<>();
    sets.add(new Path[0]);
    charts.valueSets().forEach(file -> sets.add(new Path[] {file}));
    return sets;
  }

  /** Misspells each default key in turn and returns those that Helm does not reject by name. */
  static List<String> typos(Charts charts) throws IOException {
    Map<String, String> tries = new TreeMap<>();
    mistype(
        Manifests.parse(Files.readString(charts.nodes().resolve("values.yaml"))), "", "", tries);
    List<String> taken = new ArrayList<>();
    for (Map.Entry<String, String> typo : tries.entrySet()) {
      String key = typo.getKey().replaceFirst(".*\\.", "");
      try {
        charts.render(charts.nodes(), "rel", "ns", charts.values(typo.getValue()));
        taken.add(typo.getKey());
      } catch (RuntimeException e) {
        if (!String.valueOf(e.getMessage()).contains("'" + key + "'")) {
          taken.add(typo.getKey() + ": " + e.getMessage());
        }
      }
    }
    return taken;
  }

  /** Maps the path of each misspelled key to a values document with only that key. */
  private static void mistype(
      Map<String, Object> values, String path, String open, Map<String, String> into) {
    values.forEach(
        (key, value) -> {
          into.put(path + key + "x", open + "{" + key + "x: 1}" + "}".repeat(depth(open)));
          if (value instanceof Map) {
            mistype(Manifests.map(value), path + key + ".", open + "{" + key + ": ", into);
          }
        });
  }

  private static int depth(String open) {
    return (int) open.chars().filter(c -> c == '{').count();
  }
}
