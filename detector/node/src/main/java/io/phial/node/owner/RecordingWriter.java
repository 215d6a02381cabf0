package io.phial.node.owner;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import de.siegmar.fastcsv.writer.QuoteStrategy;
import java.io.StringWriter;
import java.util.regex.Pattern;

/** Writes the lines of a recording as CSV (RFC 4180). Not thread-safe. */
public final class RecordingWriter {
  /** What a spreadsheet runs as a formula, and the mark itself, so that ids stay distinct. */
  private static final Pattern NEEDS_MARK = Pattern.compile("\\s*[=+\\-@']");

  /** In many countries, a spreadsheet starts a new cell after a semicolon. */
  private static final QuoteStrategy SEMICOLONS =
      new QuoteStrategy() {
        @Override
        public boolean quoteValue(int line, int column, String value) {
          return value.contains(";");
        }
      };

  private final StringWriter line = new StringWriter();
  private final CsvWriter csv =
      CsvWriter.builder()
          .lineDelimiter(LineDelimiter.LF)
          .quoteStrategy(SEMICOLONS)
          .bufferSize(0)
          .build(line);

  /** Returns the first line. The unit is ms or us. */
  public String header(String arrivalUnit) {
    return line("client", "sequence", "sent_ms", "arrived_" + arrivalUnit);
  }

  /** Returns the line of a beat. An apostrophe marks an id that looks like a formula as text. */
  public String row(String client, String sequence, String sent, String arrived) {
    return line(
        NEEDS_MARK.matcher(client).lookingAt() ? "'" + client : client, sequence, sent, arrived);
  }

  private String line(String... cells) {
    line.getBuffer().setLength(0);
    csv.writeRecord(cells);
    return line.toString();
  }
}
