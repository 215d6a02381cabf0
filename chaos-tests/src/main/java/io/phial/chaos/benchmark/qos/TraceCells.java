package io.phial.chaos.benchmark.qos;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Splits the rows of one recording into cells, at the separator of its first row. */
final class TraceCells {
  private static final String NODE_HEADER = "client,sequence,sent_ms,arrived_ms";

  /**
   * Nodes of 0.2.0 and 0.3.0 did not quote, so a quote in such a row is a part of the id. If it is
   * CSV after all, each row of that client keeps the same quotes, and the result is the same.
   */
  private static final Pattern UNQUOTED_ID = Pattern.compile("[^,]*(,[^,\"]*){3}");

  private final char separator;
  private final boolean isOfNode;
  private final CsvReader.CsvReaderBuilder csv;

  private TraceCells(char separator, boolean isOfNode) {
    this.separator = separator;
    this.isOfNode = isOfNode;
    csv =
        CsvReader.builder()
            .fieldSeparator(separator)
            .trimWhitespacesAroundQuotes(true)
            .allowUnclosedQuote(false);
  }

  /** Takes the separator that gives the most cells, or a comma if a sequence number follows it. */
  static TraceCells of(String firstRow) {
    TraceCells commas = new TraceCells(',', firstRow.equals(NODE_HEADER));
    List<String> cells = commas.split(firstRow);
    return cells.size() == 4 && cells.get(1).matches("-?[0-9]+")
        ? commas
        : Stream.of(commas, new TraceCells(';', false), new TraceCells('\t', false))
            .max(Comparator.comparingInt(each -> each.split(firstRow).size()))
            .orElseThrow();
  }

  /** Returns the cells, or none while a quoted cell is not closed. */
  List<String> split(String row) {
    try {
      List<String> cells =
          isOfNode && row.indexOf('"') >= 0 && UNQUOTED_ID.matcher(row).matches()
              ? List.of(row.split(",", -1))
              : csv.ofSingleCsvRecord(row).getFields();
      return cells.stream().map(String::strip).toList();
    } catch (CsvParseException e) {
      return List.of();
    }
  }

  /** Spreadsheets separate by semicolons where a comma is the decimal point. */
  String withDecimalPoint(String number) {
    return separator == ';' ? number.replace(',', '.') : number;
  }
}
