package io.phial.chaos.benchmark.qos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.tukaani.xz.XZInputStream;

/**
 * One pass over the rows of a recorded trace, which is CSV with {@link TraceColumns}. The first row
 * may be a header. Blank rows and lines that begin with # are skipped. The file is UTF-8 text,
 * which may be compressed with gzip or xz.
 */
final class TraceFile {
  /** The maximum length of a row, in characters. */
  static final int LINE_CHARS_MAX = 4096;

  private static final char BYTE_ORDER_MARK = 0xFEFF;
  private static final Pattern NUMBER_START = Pattern.compile("[-+.0-9]");
  private static final Pattern SEPARATOR_HINT = Pattern.compile("sep=.");

  /**
   * One beat.
   *
   * @param sent in nanoseconds, or null when it is not known
   * @param arrived in nanoseconds, or null when it was lost
   */
  record Row(
      long line, String client, long sequence, @Nullable Long sent, @Nullable Long arrived) {}

  /** True if the last row was ignored, because its writer had not finished it. */
  boolean isCutOff;

  private TraceColumns columns;

  /** Null until the first row is read. */
  private @Nullable TraceCells cells;

  /** The line in which the present row starts. */
  private long line = 1;

  private int arrivalDigits;

  TraceFile(TimeUnit unit) {
    columns = TraceColumns.usual(unit);
  }

  /**
   * Passes on the rows up to this line.
   *
   * @throws IllegalArgumentException if the file is unreadable or a line is wrong
   */
  void read(Path file, long lastLine, Consumer<Row> sink) {
    try (InputStream bytes = new BufferedInputStream(Files.newInputStream(file));
        Reader in = new BufferedReader(new InputStreamReader(unpack(bytes), UTF_8.newDecoder()))) {
      readRows(in, lastLine, sink);
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "the file must be UTF-8 text, plain or compressed with gzip or xz", e);
    } catch (EOFException e) {
      throw error(line, "the compressed file ends too early");
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read the file: " + e, e);
    }
  }

  /** Goes by the first two bytes, so that the file's name does not matter. */
  private static InputStream unpack(InputStream bytes) throws IOException {
    bytes.mark(2);
    int magic = bytes.read() << 8 | bytes.read();
    bytes.reset();
    return switch (magic) {
      case 0x1F8B -> new GZIPInputStream(bytes);
      case 0xFD37 -> new XZInputStream(bytes, /* memoryLimit= */ 256 * 1024);
      default -> bytes;
    };
  }

  private void readRows(Reader in, long lastLine, Consumer<Row> sink) throws IOException {
    StringBuilder text = new StringBuilder();
    long lines = 0;
    int before = -1;
    for (int c = in.read(); c >= 0 && line <= lastLine; before = c, c = in.read()) {
      if (c == BYTE_ORDER_MARK || (c == '\n' && before == '\r')) {
        continue;
      } else if (c == '\n' || c == '\r') {
        lines++;
        if (parse(text.toString(), true, sink)) {
          text.setLength(0);
          line = lines + 1;
          continue;
        }
      }
      if (text.length() == LINE_CHARS_MAX) {
        throw lines >= line
            ? openQuote()
            : error(line, "must not be longer than " + LINE_CHARS_MAX + " characters");
      }
      text.append((char) c);
    }
    if (!parse(text.toString(), false, sink)) {
      if (cells == null || lines >= line) {
        throw openQuote();
      }
      isCutOff = true;
    }
  }

  private IllegalArgumentException openQuote() {
    return error(line, "a cell that starts with a quote must end with one");
  }

  /** Returns false if the row goes on in the next line, within a quoted cell. */
  private boolean parse(String text, boolean isEnded, Consumer<Row> sink) {
    boolean isFirstRow = cells == null;
    // Excel names the separator in a line of its own.
    if (text.isBlank()
        || text.stripLeading().startsWith("#")
        || (isFirstRow && SEPARATOR_HINT.matcher(text).matches())) {
      return true;
    }
    TraceCells format = cells == null ? TraceCells.of(text) : cells;
    List<String> fields = format.split(text);
    if (fields.isEmpty() || fields.stream().allMatch(String::isEmpty)) {
      return !fields.isEmpty();
    }
    cells = format;
    if (isFirstRow
        && fields.stream().skip(1).noneMatch(field -> NUMBER_START.matcher(field).lookingAt())) {
      readHeader(fields);
      return true;
    }
    String arrived =
        fields.size() < columns.count()
            ? null
            : format.withDecimalPoint(fields.get(columns.arrived()));
    int digits = arrived == null ? -1 : arrived.split("\\.", -1)[0].length();
    if (!isEnded && !isFirstRow && digits < arrivalDigits) {
      isCutOff = true;
    } else if (fields.size() != columns.count()) {
      String which =
          columns.count() == 4 ? "client, sequence, send time, arrival time" : "as the header has";
      throw error(
          line, "must have " + columns.count() + " fields (" + which + "), has " + fields.size());
    } else {
      arrivalDigits = digits;
      sink.accept(row(fields, format));
    }
    return true;
  }

  private void readHeader(List<String> names) {
    try {
      columns = TraceColumns.of(names, columns.arrivedUnit());
    } catch (IllegalArgumentException e) {
      throw error(line, String.valueOf(e.getMessage()));
    }
  }

  private Row row(List<String> fields, TraceCells format) {
    String client = fields.get(columns.client());
    if (client.isEmpty()) {
      throw error(line, "client must not be empty");
    }
    String sentText = columns.sent() < 0 ? "" : fields.get(columns.sent());
    Long sent = nanos("send time", format.withDecimalPoint(sentText), columns.sentUnit());
    Long arrived =
        nanos(
            "arrival time",
            format.withDecimalPoint(fields.get(columns.arrived())),
            columns.arrivedUnit());
    String sequence = fields.get(columns.sequence());
    try {
      return new Row(line, client.intern(), Long.parseLong(sequence), sent, arrived);
    } catch (NumberFormatException e) {
      throw error(line, "sequence must be a whole number, was '" + sequence + "'");
    }
  }

  private @Nullable Long nanos(String field, String value, TimeUnit unit) {
    // R writes NA for a missing value.
    if (value.isEmpty() || value.equals("NA")) {
      return null;
    }
    try {
      if (value.contains("e") || value.contains("E")) {
        throw new NumberFormatException("an exponent means that digits were lost");
      }
      BigDecimal nanos = new BigDecimal(value).multiply(BigDecimal.valueOf(unit.toNanos(1)));
      return nanos.setScale(0, RoundingMode.DOWN).longValueExact();
    } catch (NumberFormatException | ArithmeticException e) {
      String units = unit.name().toLowerCase(Locale.ROOT);
      throw error(line, field + " must be a number of " + units + ", was '" + value + "'");
    }
  }

  static IllegalArgumentException error(long line, String what) {
    return new IllegalArgumentException("line " + line + ": " + what);
  }
}
