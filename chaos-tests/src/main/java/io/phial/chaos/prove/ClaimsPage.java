package io.phial.chaos.prove;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** {@code docs/claims.md}, which always comes from one run. */
final class ClaimsPage {
  private ClaimsPage() {}

  /** Returns the page for a run of {@code prove} with these options. */
  static String of(List<Result> results, String options) throws IOException {
    StringBuilder page =
        new StringBuilder(
"""
# Claims

For readers who want to check Phial's claims against measurements.

Do not edit this page. One run of this command wrote all of it:

    java -jar chaos-tests/target/phial-chaos.jar prove %s --docs docs/claims.md

The jar was built from %s.
Machine: JDK %s, %s %s, %s cores for all nodes and clients together.

%s. A claim that is measured several times holds if its worst number meets the bound.
To repeat one section, give its name instead of `--docs`.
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
      page.append("\n## " + area + "\n\n" + row(Result.HEADER) + "|---|---|---|---|---|\n");
      results.stream()
          .filter(result -> result.area().equals(area))
          .forEach(result -> page.append(row(result.cells())));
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

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }
}
