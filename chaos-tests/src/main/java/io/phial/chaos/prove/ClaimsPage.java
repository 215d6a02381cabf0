package io.phial.chaos.prove;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code docs/claims.md}. All its sections come from one commit, seed and kind of machine. */
final class ClaimsPage {
  private static final String SECTION = "\n## ";
  private static final String COLUMNS = "|claim|bound|measured|holds|\n|---|---|---|---|\n";
  private static final String MISSING = "**Not measured on this commit yet.**";
  private static final String CLEAN = "without uncommitted changes";

  private ClaimsPage() {}

  /**
   * Returns the first lines of the page. They say what was measured, how and where.
   *
   * @param options those of {@code prove}
   */
  static String head(String options, String origin) {
    return
"""
# Claims

For readers who want to check Phial's claims against measurements. Do not edit this page; this command writes it:

    java -jar chaos-tests/target/phial-chaos.jar prove %s --docs docs/claims.md

Add the name of a section to repeat only that one. The [recordings](qos.md) need `PHIAL_RECORDINGS`.

The jar was built from %s.
Machine: JDK %s, %s %s, %s cores for all nodes and clients together.

"""
        .formatted(
            options,
            origin,
            Runtime.version().feature(),
            System.getProperty("os.name"),
            System.getProperty("os.arch"),
            Runtime.getRuntime().availableProcessors());
  }

  /**
   * Returns the page with new results. Other sections stay only if they measured the same code.
   *
   * @param before the page so far, or an empty text
   * @param areas all sections that a complete page has
   */
  static String of(String head, String before, List<Result> results, List<String> areas) {
    Map<String, List<String>> rows = new HashMap<>();
    if (before.startsWith(head) && head.contains(CLEAN)) {
      for (String section : Stream.of(before.split(SECTION, -1)).skip(1).toList()) {
        List<String> table = section.lines().filter(line -> line.startsWith("|")).toList();
        rows.put(
            section.lines().findFirst().orElse(""),
            table.stream().skip(COLUMNS.lines().count()).toList());
      }
    }
    results.forEach(result -> rows.put(result.area(), new ArrayList<>()));
    results.forEach(result -> Objects.requireNonNull(rows.get(result.area())).add(row(result)));
    List<String> outcomes =
        rows.values().stream()
            .flatMap(List::stream)
            .map(row -> row.split("(?<!\\\\)\\|", -1)[4])
            .toList();
    StringBuilder page = new StringBuilder(head + Result.summary(outcomes));
    page.append(". Of several measurements, the worst counts.\n");
    page.append("Clusters have three nodes unless stated.\n");
    for (String area : areas) {
      List<String> own = rows.getOrDefault(area, List.of());
      String body = own.isEmpty() ? MISSING : COLUMNS + String.join("\n", own);
      page.append(SECTION + area + "\n\n" + body + "\n");
    }
    return page.toString();
  }

  /** The build records the commit, because the working tree may have moved on since. */
  static String origin() throws IOException {
    try (InputStream file = ClaimsPage.class.getResourceAsStream("commit")) {
      return origin(file == null ? "" : new String(file.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  /** Puts the output of {@code git describe --dirty} into words. */
  static String origin(String described) {
    if (!described.matches("[0-9a-f]+(-dirty)?")) {
      return "an unknown commit";
    }
    return "commit `%s`, %s"
        .formatted(
            described.replace("-dirty", ""),
            described.endsWith("-dirty") ? "with uncommitted changes" : CLEAN);
  }

  private static String row(Result result) {
    List<String> cells = result.cells();
    String bound = cells.get(1).replace("<= ", "≤").replace(">= ", "≥").replace("= ", "");
    return Stream.of(result.text(), bound, cells.get(3), result.outcome())
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining("|", "|", "|"));
  }
}
