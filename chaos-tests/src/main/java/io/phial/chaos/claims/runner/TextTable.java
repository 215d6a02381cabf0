package io.phial.chaos.claims.runner;

import java.util.List;

/** Formats tables for a terminal. */
public final class TextTable {
  private TextTable() {}

  /** Aligns the columns of rows that all have the same length. */
  public static String of(List<List<String>> rows) {
    StringBuilder table = new StringBuilder();
    for (List<String> row : rows) {
      for (int i = 0; i < row.size() - 1; i++) {
        int column = i;
        int width = rows.stream().mapToInt(other -> other.get(column).length()).max().orElse(0);
        table.append(row.get(i)).append(" ".repeat(width - row.get(i).length() + 2));
      }
      table.append(row.get(row.size() - 1)).append('\n');
    }
    return table.toString();
  }
}
