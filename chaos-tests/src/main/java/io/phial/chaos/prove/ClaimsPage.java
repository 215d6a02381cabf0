package io.phial.chaos.prove;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code docs/claims.md}, which always comes from one run. */
final class ClaimsPage {
  private ClaimsPage() {}

  /** Returns the page for a run of {@code prove} with these options. */
  static String of(List<Result> results, String options) throws IOException {
    StringBuilder page =
        new StringBuilder(
"""
# Claims

For readers who want to check Phial's claims against measurements. Do not edit this page; one run wrote it:

    java -jar chaos-tests/target/phial-chaos.jar prove %s --docs docs/claims.md

To repeat one section, give its name instead of `--docs`. The [recordings](qos.md) need `PHIAL_RECORDINGS`.

The jar was built from %s.
Machine: JDK %s, %s %s, %s cores for all nodes and clients together.

%s. Of several measurements, the worst counts.
Clusters have three nodes unless stated.
"""
                .formatted(
                    options,
                    origin(),
                    Runtime.version().feature(),
                    System.getProperty("os.name"),
                    System.getProperty("os.arch"),
                    Runtime.getRuntime().availableProcessors(),
                    Result.summary(results.stream().map(Result::outcome).toList())));
    for (String area : results.stream().map(Result::area).distinct().toList()) {
      page.append("\n## " + area + "\n\n|claim|bound|measured|holds|\n|---|---|---|---|\n");
      results.stream()
          .filter(result -> result.area().equals(area))
          .forEach(result -> page.append(row(result)));
    }
    return page.toString();
  }

  /** The build records the commit, because the working tree may have moved on since. */
  private static String origin() throws IOException {
    try (InputStream file = ClaimsPage.class.getResourceAsStream("commit")) {
      return origin(file == null ? "" : new String(file.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  /** Puts the output of {@code git describe --dirty} into words. */
  static String origin(String described) {
    if (!described.matches("[0-9a-f]+(-dirty)?")) {
      return "an unknown commit";
    }
    return "commit `%s`, %s uncommitted changes"
        .formatted(
            described.replace("-dirty", ""), described.endsWith("-dirty") ? "with" : "without");
  }

  private static String row(Result result) {
    List<String> cells = result.cells();
    String bound = cells.get(1).replace("<= ", "≤").replace(">= ", "≥").replace("= ", "");
    return Stream.of(result.text(), bound, cells.get(3), result.outcome())
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining("|", "|", "|\n"));
  }
}
