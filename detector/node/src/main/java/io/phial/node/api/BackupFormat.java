package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.MappingIterator;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * The format of a backup: JSON lines in gzip. A header comes first, then one line for each row, and
 * last a line that counts the rows. So a file that was cut is refused, even if somebody has
 * compressed it again.
 */
public final class BackupFormat {
  /** A released version never changes, and later releases read all earlier ones. */
  static final int VERSION = 2;

  private static final int BUFFER_BYTES = 64 << 10;

  private BackupFormat() {}

  /**
   * Says where and when a backup was made.
   *
   * @param takenAt in Unix milliseconds
   * @param keptSince the Unix time before which verdicts may have been pruned, or 0
   * @param keptSinceByTenant later such times of single tenants
   * @param partial whether other nodes may have had rows that this one lacked
   * @param runningMillis of that node, which gives the ages of the rows
   * @param held the rows that it has had, including those that were replaced or pruned
   * @param expired the sequence ranges that no longer have their removals
   */
  public record Header(
      int version,
      String node,
      long takenAt,
      long keptSince,
      Map<String, Long> keptSinceByTenant,
      boolean partial,
      long clock,
      long runningMillis,
      List<SequenceRange> held,
      List<SequenceRange> expired) {
    /** Rejects missing values. */
    public Header {
      Objects.requireNonNull(node, "node");
      // The backups of 0.2.0 have none.
      keptSinceByTenant = Map.copyOf(Objects.requireNonNullElse(keptSinceByTenant, Map.of()));
      held = List.copyOf(held);
      expired = List.copyOf(expired);
    }
  }

  /** Each line has one of these. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Line(@Nullable Header phialBackup, @Nullable Row row, @Nullable Long totalRows) {}

  /** Makes a file in pieces. The methods compute for long, so keep them off event loops. */
  static final class Writer implements Closeable {
    private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
    private final GZIPOutputStream gzip;
    private long rows;

    Writer(Header header) throws IOException {
      gzip = new GZIPOutputStream(piece, BUFFER_BYTES, /* syncFlush= */ true);
      add(new Line(header, null, null));
    }

    /** Returns the next piece, which ends with these rows. */
    synchronized byte[] next(List<Row> page) throws IOException {
      for (Row row : page) {
        add(new Line(null, row, null));
      }
      rows += page.size();
      gzip.flush();
      return takePiece();
    }

    /** Returns the last piece. */
    synchronized byte[] last() throws IOException {
      add(new Line(null, null, rows));
      gzip.finish();
      return takePiece();
    }

    private void add(Line line) throws IOException {
      gzip.write(Json.encode(line));
      gzip.write('\n');
    }

    private byte[] takePiece() {
      byte[] bytes = piece.toByteArray();
      piece.reset();
      return bytes;
    }

    @Override
    public synchronized void close() throws IOException {
      gzip.close();
    }
  }

  /** Reads a file row by row. Its methods block, and word their failures for an operator. */
  public static final class Reader implements Closeable {
    private final MappingIterator<Line> lines;
    private final Header header;
    private long rows;

    private Reader(InputStream file) throws IOException {
      Line first;
      try {
        lines =
            Json.MAPPER.readerFor(Line.class).readValues(new GZIPInputStream(file, BUFFER_BYTES));
        first = lines.hasNextValue() ? lines.nextValue() : null;
      } catch (ZipException | EOFException | JsonProcessingException e) {
        throw new IOException("this is not a backup of Phial, or its beginning is damaged", e);
      }
      if (first == null || first.phialBackup == null) {
        throw new IOException("this is not a backup of Phial");
      }
      header = first.phialBackup;
      if (header.version > VERSION) {
        throw new IOException("a later version of Phial has made this backup; use that version");
      }
    }

    /** Opens a file and reads its header. */
    public static Reader open(Path path) throws IOException {
      InputStream file = Files.newInputStream(path);
      try {
        return new Reader(file);
      } catch (IOException | RuntimeException e) {
        file.close();
        throw e;
      }
    }

    /** Returns the header. */
    public Header header() {
      return header;
    }

    /** Returns how many rows it has read. */
    public long rows() {
      return rows;
    }

    /** Returns the next row, or null once the file has proved to be whole. */
    public @Nullable Row next() throws IOException {
      try {
        Line line = lines.hasNextValue() ? lines.nextValue() : null;
        if (line != null && line.row != null) {
          rows++;
          return line.row;
        }
        // Reading past the last line makes gzip compare its checksum.
        if (line != null && Objects.equals(line.totalRows, rows) && !lines.hasNextValue()) {
          return null;
        }
      } catch (ZipException | EOFException | JsonProcessingException e) {
        throw damaged(e);
      }
      throw damaged(null);
    }

    private IOException damaged(@Nullable Exception cause) {
      return new IOException("the backup is cut off or damaged after " + rows + " rows", cause);
    }

    @Override
    public void close() throws IOException {
      lines.close();
    }
  }
}
