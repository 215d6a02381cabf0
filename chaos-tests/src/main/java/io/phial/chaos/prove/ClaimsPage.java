package io.phial.chaos.prove;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** {@code docs/claims.md}. Each area is updated separately, because measuring all takes hours. */
final class ClaimsPage {
  private static final String INTRODUCTION =
      """
      # Claims

      For readers who want to check Phial's claims against measurements.

      Do not edit this page. The command below each heading generates that section, and `--only` updates single rows.
      A claim holds if its worst run meets the bound. The median is taken over all runs.
      """;

  private final Map<String, String> sections = new LinkedHashMap<>();

  /** Reads the page so far, which may be empty. */
  ClaimsPage(String existing) {
    for (String section : existing.split("(?m)^(?=## )", -1)) {
      if (section.startsWith("## ")) {
        sections.put(section.substring(3, section.indexOf('\n')), section.strip() + "\n");
      }
    }
  }

  /**
   * Writes the section of an area.
   *
   * @param command repeats the measurement
   * @param keepsOthers true keeps the numbers of claims that were not measured this time
   */
  void put(String area, List<Result> results, String command, boolean keepsOthers) {
    Map<String, String> rows = new LinkedHashMap<>();
    if (keepsOthers) {
      sections
          .getOrDefault(area, "")
          .lines()
          .filter(line -> line.matches("\\| .* \\| [<>]?= .*"))
          .forEach(line -> rows.put(line.substring(0, line.indexOf(" | ")), line));
    }
    for (Result result : results) {
      String line = row(result.cells());
      rows.put(line.substring(0, line.indexOf(" | ")), line);
    }
    List<String> outcomes =
        rows.values().stream().map(row -> row.replaceAll(".* \\| (.*) \\|$", "$1")).toList();
    String machine =
        "JDK %s (%s), %s %s, %s cores"
            .formatted(
                Runtime.version().feature(),
                System.getProperty("java.vm.name"),
                System.getProperty("os.name"),
                System.getProperty("os.arch"),
                Runtime.getRuntime().availableProcessors());
    sections.put(
        area,
        "## %s\n\n    %s\n\n%s. Machine: %s.\n\n%s\n|---|---|---|---|---|\n%s\n"
            .formatted(
                area,
                command,
                Result.summary(outcomes),
                machine,
                row(Result.HEADER),
                String.join("\n", rows.values())));
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |"));
  }

  @Override
  public String toString() {
    return INTRODUCTION + "\n" + String.join("\n", sections.values());
  }
}
