package io.phial.chaos.claims.runner;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code docs/contributing/claims.md}. Each area has a section, which says how it was measured. */
final class ClaimsPage {
  private static final Pattern SECTION = Pattern.compile("(?ms)^### (\\S+)$(.*?)(?=^#|\\z)");
  private static final String COLUMNS = "|claim|bound|measured|holds|\n|---|---|---|---|\n";
  private static final String MISSING = "**Not measured yet.**";
  private static final String HEAD =
"""
# Claims

For readers who want to check Phial's claims against measurements. Do not edit this page; this command writes it:

    java -jar chaos-tests/target/phial-chaos.jar prove --seed 1 --docs docs/contributing/claims.md

Add `correctness`, `capacity` or the name of a section to measure only that. The other sections stay, and each names its own commit.
The [recordings](accuracy.md) need `PHIAL_RECORDINGS`.

Of several measurements, the worst counts. Clusters have three nodes unless stated. All nodes and clients share one machine.
""";

  private ClaimsPage() {}

  /**
   * Returns the text of a section that was measured on this machine.
   *
   * @param options those of {@code prove}
   */
  static String section(String origin, String options, Duration took, List<ClaimResult> results) {
    return "Measured on %s. It took %s.\nOptions: `%s`. Machine: JDK %s, %s %s, %s cores.\n\n%s"
        .formatted(
            origin,
            time(took),
            options,
            Runtime.version().feature(),
            System.getProperty("os.name"),
            System.getProperty("os.arch"),
            Runtime.getRuntime().availableProcessors(),
            COLUMNS + results.stream().map(ClaimsPage::row).collect(Collectors.joining("\n")));
  }

  static String time(Duration took) {
    return took.toMinutes() + " min " + took.toSecondsPart() + " s";
  }

  /**
   * Returns the page with some new sections. The others stay, unless their area no longer exists.
   *
   * @param before the page so far, or an empty text
   * @param measured the new sections by area
   * @param parts the part of each area that a complete page has
   */
  static String of(String before, Map<String, String> measured, Map<String, ClaimGroup> parts) {
    Map<String, String> sections = new HashMap<>(measured);
    SECTION
        .matcher(before)
        .results()
        .forEach(old -> sections.putIfAbsent(old.group(1), old.group(2).strip()));
    StringBuilder page = new StringBuilder(HEAD);
    for (ClaimGroup part : ClaimGroup.values()) {
      String body =
          parts.keySet().stream()
              .filter(area -> parts.get(area) == part)
              .sorted()
              .map(area -> "\n### " + area + "\n\n" + sections.getOrDefault(area, MISSING) + "\n")
              .collect(Collectors.joining());
      List<String> outcomes =
          body.lines()
              .filter(line -> line.startsWith("|") && !COLUMNS.contains(line))
              .map(row -> row.split("(?<!\\\\)\\|", -1)[4])
              .toList();
      page.append("\n## " + part.heading + "\n\n" + part.question + "\n");
      page.append(ClaimResult.summary(outcomes) + ".\n" + body);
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
            described.endsWith("-dirty")
                ? "with uncommitted changes"
                : "without uncommitted changes");
  }

  private static String row(ClaimResult result) {
    List<String> cells = result.cells();
    String bound = cells.get(1).replace("<= ", "≤").replace(">= ", "≥").replace("= ", "");
    return Stream.of(result.text(), bound, cells.get(3), result.outcome())
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining("|", "|", "|"));
  }
}
