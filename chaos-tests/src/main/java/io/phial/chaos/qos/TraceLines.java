package io.phial.chaos.qos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.Closeable;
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
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.tukaani.xz.XZInputStream;

/**
 * Rows of a recorded trace: client, sequence, send time, arrival time, separated by commas. Blank
 * lines and lines that begin with # are skipped. The first row may be a header, in which each time
 * column may end in its unit (ns, us, ms, s). An empty arrival time is a lost beat, and the send
 * time may be empty too. The file is UTF-8 text, which may be compressed with gzip or xz.
 */
final class TraceLines implements Closeable {
  /** The maximum line length, in characters. */
  static final int LINE_CHARS_MAX = 512;

  private static final int FIELDS = 4;
  private static final int GZIP_MAGIC = 0x1F8B;
  private static final int XZ_MAGIC = 0xFD37;
  private static final int XZ_KIBIBYTES_MAX = 256 * 1024;
  private static final char BYTE_ORDER_MARK = 0xFEFF;
  private static final String TRUNCATED = "the compressed file ends too early";

  /**
   * One beat.
   *
   * @param sentNanos null when it is not known
   * @param arrivedNanos null when it was lost
   */
  record Row(
      long line,
      String client,
      long sequence,
      @Nullable Long sentNanos,
      @Nullable Long arrivedNanos) {}

  private final Reader reader;
  private final StringBuilder text = new StringBuilder();
  private TimeUnitOfTrace sentUnit;
  private TimeUnitOfTrace arrivedUnit;
  private long line;
  private int arrivalDigits;
  private boolean isLineEnded;
  private boolean isCutOff;
  private boolean isHeaderPossible = true;

  TraceLines(Path file, TimeUnitOfTrace unit) throws IOException {
    InputStream bytes = new BufferedInputStream(Files.newInputStream(file));
    try {
      this.reader = new BufferedReader(new InputStreamReader(unpacked(bytes), UTF_8.newDecoder()));
    } catch (IOException e) {
      bytes.close();
      throw e;
    }
    this.sentUnit = unit;
    this.arrivedUnit = unit;
  }

  /** Goes by the first two bytes, so that the file's name does not matter. */
  private static InputStream unpacked(InputStream bytes) throws IOException {
    bytes.mark(2);
    int magic = bytes.read() << 8 | bytes.read();
    bytes.reset();
    try {
      return switch (magic) {
        case GZIP_MAGIC -> new GZIPInputStream(bytes);
        case XZ_MAGIC -> new XZInputStream(bytes, XZ_KIBIBYTES_MAX);
        default -> bytes;
      };
    } catch (EOFException e) {
      throw error(1, TRUNCATED);
    }
  }

  /** The next beat, or null at the end. */
  @Nullable Row next() throws IOException {
    while (readLine()) {
      String content = text.toString().strip();
      if (content.isEmpty() || content.startsWith("#")) {
        continue;
      }
      String[] fields = content.split(",", -1);
      if (isCutOff(fields)) {
        isCutOff = true;
        return null;
      }
      if (fields.length != FIELDS) {
        throw error(
            "must have 4 fields (client, sequence, send time, arrival time), has " + fields.length);
      }
      boolean isHeader = isHeaderPossible && isHeader(fields);
      isHeaderPossible = false;
      if (!isHeader) {
        arrivalDigits = digits(fields[3]);
        return row(fields);
      }
    }
    return null;
  }

  /** True if the last row was ignored, because its writer had not finished it. */
  boolean isCutOff() {
    return isCutOff;
  }

  private boolean isCutOff(String[] fields) {
    return !isLineEnded
        && !isHeaderPossible
        && (fields.length < FIELDS || digits(fields[3]) < arrivalDigits);
  }

  private static int digits(String time) {
    return time.strip().split("\\.", -1)[0].length();
  }

  private boolean readLine() throws IOException {
    text.setLength(0);
    line++;
    int c = read();
    if (c < 0) {
      return false;
    }
    while (c >= 0 && c != '\n') {
      if (text.length() == LINE_CHARS_MAX) {
        throw error("must not be longer than " + LINE_CHARS_MAX + " characters");
      }
      text.append((char) c);
      c = read();
    }
    isLineEnded = c == '\n';
    if (line == 1 && !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK) {
      text.deleteCharAt(0);
    }
    return true;
  }

  private int read() throws IOException {
    try {
      return reader.read();
    } catch (CharacterCodingException e) {
      throw new IOException("the file must be UTF-8 text, plain or compressed with gzip or xz", e);
    } catch (EOFException e) {
      throw error(TRUNCATED);
    }
  }

  private boolean isHeader(String[] fields) {
    for (int i = 1; i < FIELDS; i++) {
      if (fields[i].isBlank() || fields[i].strip().matches("[-+.0-9].*")) {
        return false;
      }
    }
    // A column without a unit has that of the other.
    sentUnit = TimeUnitOfTrace.endOf(fields[2], TimeUnitOfTrace.endOf(fields[3], sentUnit));
    arrivedUnit = TimeUnitOfTrace.endOf(fields[3], sentUnit);
    return true;
  }

  private Row row(String[] fields) throws IOException {
    String client = fields[0].strip();
    if (client.isEmpty()) {
      throw error("client must not be empty");
    }
    long sequence;
    try {
      sequence = Long.parseLong(fields[1].strip());
    } catch (NumberFormatException e) {
      throw error("sequence must be a whole number, was '" + fields[1].strip() + "'");
    }
    Long sent = nanos("send time", fields[2].strip(), sentUnit);
    Long arrived = nanos("arrival time", fields[3].strip(), arrivedUnit);
    return new Row(line, client.intern(), sequence, sent, arrived);
  }

  private @Nullable Long nanos(String field, String value, TimeUnitOfTrace unit)
      throws IOException {
    if (value.isEmpty()) {
      return null;
    }
    try {
      if (value.contains("e") || value.contains("E")) {
        throw new NumberFormatException("an exponent means that digits were lost");
      }
      BigDecimal nanos = new BigDecimal(value).movePointRight(unit.exponent);
      return nanos.setScale(0, RoundingMode.DOWN).longValueExact();
    } catch (NumberFormatException | ArithmeticException e) {
      throw error(field + " must be a number of " + unit.label + ", was '" + value + "'");
    }
  }

  private IOException error(String what) {
    return error(line, what);
  }

  static IOException error(long line, String what) {
    return new IOException("line " + line + ": " + what);
  }

  @Override
  public void close() throws IOException {
    reader.close();
  }
}
