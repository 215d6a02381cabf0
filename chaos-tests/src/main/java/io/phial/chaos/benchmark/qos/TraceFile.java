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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.tukaani.xz.XZInputStream;

/**
 * One pass over the rows of a recorded trace: client, sequence, send time, arrival time, separated
 * by commas. Blank lines and lines that begin with # are skipped. The first row may be a header, in
 * which each time column may end in its unit (ns, us, ms, s). The file is UTF-8 text, which may be
 * compressed with gzip or xz.
 */
final class TraceFile {
  /** The maximum line length, in characters. */
  static final int LINE_CHARS_MAX = 512;

  private static final char BYTE_ORDER_MARK = 0xFEFF;
  private static final Map<TimeUnit, String> ENDINGS =
      Map.of(
          TimeUnit.NANOSECONDS, "ns|nanos(econds)?",
          TimeUnit.MICROSECONDS, "us|micros(econds)?",
          TimeUnit.MILLISECONDS, "ms|millis(econds)?",
          TimeUnit.SECONDS, "_s|(?<!nano|micro|milli)seconds");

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

  private TimeUnit sentUnit;
  private TimeUnit arrivedUnit;
  private long line = 1;
  private int arrivalDigits;
  private boolean isFirstRow = true;

  TraceFile(TimeUnit unit) {
    sentUnit = unit;
    arrivedUnit = unit;
  }

  /** Returns the unit in which a column's name ends. */
  static Optional<TimeUnit> unitOf(String column) {
    return ENDINGS.keySet().stream()
        .filter(unit -> column.matches("(?i).*(" + ENDINGS.get(unit) + ")"))
        .findAny();
  }

  /**
   * Passes on the rows up to this line.
   *
   * @throws IllegalArgumentException if the file is unreadable or a line is wrong
   */
  void read(Path file, long lastLine, Consumer<Row> sink) {
    try (InputStream bytes = new BufferedInputStream(Files.newInputStream(file));
        Reader in = new BufferedReader(new InputStreamReader(unpack(bytes), UTF_8.newDecoder()))) {
      StringBuilder text = new StringBuilder();
      for (int c = in.read(); c >= 0 && line <= lastLine; c = in.read()) {
        if (c == '\n') {
          parse(text.toString().strip(), true, sink);
          text.setLength(0);
          line++;
        } else if (text.length() == LINE_CHARS_MAX) {
          throw error(line, "must not be longer than " + LINE_CHARS_MAX + " characters");
        } else if (c != BYTE_ORDER_MARK) {
          text.append((char) c);
        }
      }
      parse(text.toString().strip(), false, sink);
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

  private void parse(String text, boolean isEnded, Consumer<Row> sink) {
    if (text.isEmpty() || text.startsWith("#")) {
      return;
    }
    List<String> fields = Stream.of(text.split(",", -1)).map(String::strip).toList();
    int digits = fields.size() < 4 ? -1 : fields.get(3).split("\\.", -1)[0].length();
    if (!isEnded && !isFirstRow && digits < arrivalDigits) {
      isCutOff = true;
    } else if (fields.size() != 4) {
      throw error(
          line,
          "must have 4 fields (client, sequence, send time, arrival time), has " + fields.size());
    } else if (isFirstRow && fields.stream().skip(1).allMatch(f -> f.matches("[^-+.0-9].*"))) {
      // A column of the header without a unit has that of the other.
      sentUnit = unitOf(fields.get(2)).or(() -> unitOf(fields.get(3))).orElse(sentUnit);
      arrivedUnit = unitOf(fields.get(3)).orElse(sentUnit);
    } else {
      arrivalDigits = digits;
      sink.accept(row(fields));
    }
    isFirstRow = false;
  }

  private Row row(List<String> fields) {
    if (fields.get(0).isEmpty()) {
      throw error(line, "client must not be empty");
    }
    Long sent = nanos("send time", fields.get(2), sentUnit);
    Long arrived = nanos("arrival time", fields.get(3), arrivedUnit);
    try {
      return new Row(line, fields.get(0).intern(), Long.parseLong(fields.get(1)), sent, arrived);
    } catch (NumberFormatException e) {
      throw error(line, "sequence must be a whole number, was '" + fields.get(1) + "'");
    }
  }

  private @Nullable Long nanos(String field, String value, TimeUnit unit) {
    if (value.isEmpty()) {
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
