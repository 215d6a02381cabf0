package io.phial.node.cli;

import java.util.ArrayList;
import java.util.List;

/** Rows of text in aligned columns. On a terminal, the last column wraps. */
final class TextTable {
  private static final int GAP = 2;
  private static final int LAST_COLUMN_WIDTH_MIN = 38;

  /** A longer cell pushes only its own row to the right. */
  private static final int WIDTH_MAX = 80;

  private final List<List<String>> rows = new ArrayList<>();
  private final List<String> titles;
  private final int[] widths;
  private List<String> optional = List.of();
  private final List<String> empty = new ArrayList<>();

  TextTable(String... titles) {
    this.titles = List.of(titles);
    widths = new int[titles.length];
    row(titles);
  }

  /** Names the columns that a narrow terminal omits, least important first. */
  TextTable optional(String... names) {
    optional = List.of(names);
    return this;
  }

  /** Names the columns that appear only if a later row has a value for them. */
  TextTable omitIfEmpty(String... names) {
    empty.addAll(List.of(names));
    return this;
  }

  /** Adds a row; empty cells become a dash. */
  void row(String... cells) {
    List<String> row = new ArrayList<>();
    for (int i = 0; i < cells.length; i++) {
      row.add(cells[i].isEmpty() ? "-" : Terminal.escape(cells[i]));
      widths[i] =
          Math.max(
              widths[i],
              Math.min(row.get(i).length(), i == cells.length - 1 ? Integer.MAX_VALUE : WIDTH_MAX));
      if (!cells[i].isEmpty()) {
        empty.remove(titles.get(i));
      }
    }
    rows.add(row);
  }

  String render(Terminal terminal) {
    List<String> omitted = omitted(terminal.columns());
    int last = widths.length - 1;
    StringBuilder text = new StringBuilder();
    for (int line = 0; line < rows.size(); line++) {
      List<String> row = rows.get(line);
      int indent = 0;
      for (int i = 0; i <= last; i++) {
        String title = titles.get(i);
        String cell = row.get(i);
        if (omitted.contains(title)) {
          continue;
        }
        if (line == 0) {
          text.append(terminal.bold(cell));
        } else if (holdsVerdict(title, row)) {
          text.append(terminal.verdict(cell));
        } else {
          text.append(i == last ? terminal.wrap(cell, indent) : cell);
        }
        text.append(i == last ? "\n" : " ".repeat(Math.max(0, widths[i] - cell.length()) + GAP));
        indent += widths[i] + GAP;
      }
    }
    return text.toString();
  }

  private static boolean holdsVerdict(String title, List<String> row) {
    String label = title.equals("VALUE") ? row.get(0) : title;
    return label.equalsIgnoreCase("verdict") || label.equalsIgnoreCase("state");
  }

  private List<String> omitted(int columns) {
    int needed = Math.min(LAST_COLUMN_WIDTH_MIN, widths[widths.length - 1]);
    for (int i = 0; i < widths.length - 1; i++) {
      needed += empty.contains(titles.get(i)) ? 0 : widths[i] + GAP;
    }
    List<String> omitted = new ArrayList<>(empty);
    for (String title : optional) {
      if (needed > columns && !empty.contains(title)) {
        omitted.add(title);
        needed -= widths[titles.indexOf(title)] + GAP;
      }
    }
    return omitted;
  }
}
