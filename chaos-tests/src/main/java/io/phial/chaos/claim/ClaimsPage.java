package io.phial.chaos.claim;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Generates {@code docs/claims.md}. Each area has a section that is updated separately, because
 * measuring all areas takes hours.
 */
public final class ClaimsPage {
  private static final String HEAD = "## ";
  private static final String INTRODUCTION =
      "# Claims\n\nFor readers who want to check Phial's claims against"
          + " measurements.\n\nDo not edit this page. The command below each heading"
          + " generates that section, and `--only` updates single rows.\nA claim holds if"
          + " its worst run meets the bound. The median is taken over all runs.\n\n";
  private static final Pattern SUMMARY = Pattern.compile("(?m)^\\d+ claims: .* be measured\\.");
  private static final String ROW = "| ";
  private static final String LAST_LINE_OF_HEAD = "|---|\n";

  private ClaimsPage() {}

  /** The section of one area. */
  public record Section(String area, String text) {}

  /**
   * Formats the results of one area.
   *
   * @param area its name
   * @param results all of its claims
   * @param command the command that repeats the measurement, without machine-specific paths
   * @param machine facts about the machine, without its name
   */
  public static Section section(
      String area, List<Result> results, String command, List<String> machine) {
    StringBuilder text = new StringBuilder();
    text.append("    ")
        .append(command)
        .append("\n\n")
        .append(Report.summary(results))
        .append(". Machine: ")
        .append(String.join(", ", machine))
        .append(".\n\n| claim | bound | median | worst | holds |\n|---|---|---|---|---|\n");
    results.forEach(result -> text.append(row(result)));
    return new Section(area, text.append('\n').toString());
  }

  /**
   * Replaces the rows of remeasured claims in a section and removes the rows of obsolete claims.
   *
   * @param existing the page so far
   * @param all claims of the area, in their order
   * @throws IllegalArgumentException when the page has no such section
   */
  public static Section renewed(
      String existing, String area, List<Claim> all, List<Result> measured) {
    String old = sections(existing).get(area);
    if (old == null) {
      throw new IllegalArgumentException("the page has no section " + area + " to renew");
    }
    int tableAt = old.indexOf(LAST_LINE_OF_HEAD) + LAST_LINE_OF_HEAD.length();
    List<String> before = old.substring(tableAt).lines().toList();
    List<String> rows = new ArrayList<>();
    for (Claim claim : all) {
      measured.stream()
          .filter(result -> result.claim().equals(claim))
          .map(ClaimsPage::row)
          .findFirst()
          .or(() -> before.stream().filter(row -> isOf(row, claim)).map(r -> r + "\n").findFirst())
          .ifPresent(rows::add);
    }
    long held = rows.stream().filter(row -> row.endsWith("| yes |\n")).count();
    long failed = rows.stream().filter(row -> row.endsWith("| NO |\n")).count();
    String summary = Report.summary(rows.size(), held, failed) + ".";
    String head = SUMMARY.matcher(old.substring(0, tableAt)).replaceFirst(summary);
    return new Section(area, head + String.join("", rows) + "\n");
  }

  private static boolean isOf(String row, Claim claim) {
    String bound = cell(claim.bound() + " " + claim.unit());
    return row.startsWith(ROW + cell(claim.text()) + " | " + bound + " |");
  }

  /**
   * Returns the page with the given sections replaced or appended.
   *
   * @param existing the page so far; empty when there is none
   */
  public static String with(String existing, List<Section> measured) {
    Map<String, String> sections = sections(existing);
    measured.forEach(section -> sections.put(section.area(), section.text()));
    StringBuilder page = new StringBuilder(INTRODUCTION);
    sections.forEach((area, text) -> page.append(HEAD).append(area).append("\n\n").append(text));
    return page.toString().stripTrailing() + "\n";
  }

  private static Map<String, String> sections(String page) {
    Map<String, String> sections = new LinkedHashMap<>();
    String[] parts = ("\n" + page).split("\n" + HEAD, -1);
    for (int i = 1; i < parts.length; i++) {
      String[] headAndText = parts[i].split("\n\n", 2);
      String text = headAndText.length == 1 ? "" : headAndText[1].stripTrailing() + "\n\n";
      sections.put(headAndText[0], text);
    }
    return sections;
  }

  private static String row(Result result) {
    Claim claim = result.claim();
    String unit = claim.unit();
    String reason = result.reason();
    return "| "
        + String.join(
            " | ",
            cell(claim.text()),
            cell(claim.bound() + " " + unit),
            cell(withUnit(Report.number(result.median()), unit)),
            cell(withUnit(Report.number(result.worst()), unit)),
            reason == null ? Report.word(result.ok()) : cell("not measured: " + reason))
        + " |\n";
  }

  private static String withUnit(String number, String unit) {
    return number.equals("-") ? number : number + " " + unit;
  }

  private static String cell(String text) {
    return text.replace("|", "\\|").replace("\n", " ").strip();
  }
}
