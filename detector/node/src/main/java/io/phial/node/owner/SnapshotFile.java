package io.phial.node.owner;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

import io.phial.node.config.PrivateFiles;
import io.phial.node.config.StartException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A file of byte strings that is appended to, or replaced atomically: written to a temporary file,
 * synced and renamed. Damage costs only the entries that it touches. Methods block, so call them on
 * a worker.
 *
 * <p>The file is a sequence of SLIP frames (RFC 1055). Each frame starts and ends with a delimiter
 * that is escaped inside it, so a reader finds the next frame after any damage. A frame holds,
 * big-endian: its index (4 bytes), its body, and the CRC-32C of both (4, RFC 3720 appendix B.4).
 * Entries count from 0. The first frame has the index -1, and its body is the version (1 byte), the
 * write time in epoch milliseconds (8) and the entry count at that time (4).
 *
 * @param path the file's location
 * @param entriesMax how many entries a read returns at most
 */
public record SnapshotFile(Path path, int entriesMax) {
  private static final int KEPT_MAX = 3;
  private static final byte VERSION = 2;
  private static final int HEADER_INDEX = -1;
  private static final int HEADER_BYTES = 1 + Long.BYTES + Integer.BYTES;
  private static final int ENTRY_BYTES_MAX = 0xFFFF;
  private static final int OVERHEAD_BYTES = 2 * Integer.BYTES;
  private static final int BUFFER_BYTES = 1 << 16;
  private static final byte END = (byte) 0xC0;
  private static final byte ESCAPE = (byte) 0xDB;
  private static final byte ESCAPED_END = (byte) 0xDC;
  private static final byte ESCAPED_ESCAPE = (byte) 0xDD;

  /** Decodes an entry whose checksum matches. */
  @FunctionalInterface
  public interface Decoder<T> {
    /**
     * Returns the value, or null to skip the entry. A skipped entry does not count as lost.
     *
     * @param index the entry's position when it was written
     * @throws IOException if the entry is malformed; IllegalArgumentException means the same
     */
    @Nullable T decode(int index, byte[] entry) throws IOException;
  }

  /**
   * What a read recovered.
   *
   * @param entries in the order of writing
   * @param unreadable entries that are damaged, missing or malformed; a lower bound if the header
   *     is damaged too
   * @param surplus good entries beyond the limit
   * @param damage the first defect found; null if there is none
   */
  record Content<T>(List<T> entries, int unreadable, int surplus, @Nullable String damage) {
    boolean isWhole() {
      return damage == null && surplus == 0;
    }
  }

  /**
   * Replaces the file. A failure leaves the previous file intact.
   *
   * @throws IllegalArgumentException if an entry is too long
   * @throws IOException if the write fails
   */
  public void write(long atEpochMillis, List<byte[]> entries) throws IOException {
    Path beside = sibling(".new");
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.put(VERSION).putLong(atEpochMillis).putInt(entries.size());
    List<byte[]> bodies = new ArrayList<>(List.of(header.array()));
    bodies.addAll(entries);
    writeFrames(PrivateFiles.open(beside, TRUNCATE_EXISTING), HEADER_INDEX, bodies);
    Files.move(beside, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    // The new name survives a power cut only once the directory is synced. Windows cannot do that.
    if (path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      try (FileChannel directory = FileChannel.open(path.toAbsolutePath().resolveSibling("."))) {
        directory.force(true);
      }
    }
  }

  /** Adds entries to a file that has {@code firstIndex} of them, and syncs it. */
  void append(int firstIndex, List<byte[]> entries) throws IOException {
    writeFrames(FileChannel.open(path, APPEND), firstIndex, entries);
  }

  private static void writeFrames(FileChannel channel, int firstIndex, List<byte[]> bodies)
      throws IOException {
    try (OutputStream out =
        new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES)) {
      int index = firstIndex;
      for (byte[] body : bodies) {
        writeFrame(out, index++, body);
      }
      out.flush();
      channel.force(true);
    }
  }

  private static void writeFrame(OutputStream out, int index, byte[] body) throws IOException {
    if (body.length > ENTRY_BYTES_MAX) {
      throw new IllegalArgumentException("entry must be at most 65535 bytes, was " + body.length);
    }
    ByteBuffer plain = ByteBuffer.allocate(body.length + OVERHEAD_BYTES).putInt(index).put(body);
    plain.putInt(checksum(plain.array(), plain.position()));
    ByteBuffer frame = ByteBuffer.allocate(2 * plain.capacity() + 2).put(END);
    for (byte next : plain.array()) {
      switch (next) {
        case END -> frame.put(ESCAPE).put(ESCAPED_END);
        case ESCAPE -> frame.put(ESCAPE).put(ESCAPED_ESCAPE);
        default -> frame.put(next);
      }
    }
    frame.put(END);
    out.write(frame.array(), 0, frame.position());
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  /**
   * Checks, without changing anything, that no file of a data directory has another version. A node
   * would take such a file for damaged, and replace it.
   *
   * @throws StartException if one has
   */
  public static void requireOwnVersion(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    try (var files = Files.newDirectoryStream(directory, "{*.snapshot,clients.journal}")) {
      for (Path file : files) {
        int version = versionOf(file);
        if (version != VERSION) {
          throw new StartException(
              "node.data-dir "
                  + directory
                  + " was written by "
                  + (version < VERSION ? "Phial 0.1" : "a later version of Phial")
                  + ", and this version cannot read it ("
                  + file.getFileName()
                  + " has format "
                  + version
                  + "). Nothing in it was changed. Move it away or set another directory, then declare your expectations again");
        }
      }
    }
  }

  /** Returns this version for a file whose header is unreadable, because that is damage. */
  private static int versionOf(Path file) {
    Reader<byte[]> reader = new Reader<>((index, entry) -> null, 0);
    try (InputStream in = Files.newInputStream(file)) {
      for (byte next : in.readNBytes(2 * (HEADER_BYTES + OVERHEAD_BYTES + 1))) {
        reader.take(next);
      }
      return VERSION;
    } catch (IOException e) {
      return reader.version;
    }
  }

  boolean exists() {
    return Files.exists(path);
  }

  /** Reads every entry that is intact. An I/O error or another version ends the read as damage. */
  <T> Content<T> read(Decoder<T> decoder) {
    Reader<T> reader = new Reader<>(decoder, entriesMax);
    try (InputStream in = Files.newInputStream(path)) {
      byte[] chunk = new byte[BUFFER_BYTES];
      for (int length = in.read(chunk); length >= 0; length = in.read(chunk)) {
        for (int i = 0; i < length; i++) {
          reader.take(chunk[i]);
        }
      }
      reader.take(END);
    } catch (IOException e) {
      reader.onDamage(e.toString());
    }
    return reader.content();
  }

  /**
   * Copies the file to {@code NAME.kept-1}, where the next write does not replace it. Earlier
   * copies move up by one number, and only {@value #KEPT_MAX} stay. The same content is kept only
   * once, so a node that restarts in a loop does not push out the earlier copies.
   *
   * @return the copy
   */
  Path keep() throws IOException {
    Path newest = kept(1);
    if (Files.exists(newest) && Files.mismatch(path, newest) < 0) {
      return newest;
    }
    Path copy = sibling(".kept-new");
    try (OutputStream out = Channels.newOutputStream(PrivateFiles.open(copy, TRUNCATE_EXISTING))) {
      Files.copy(path, out);
    }
    for (int number = KEPT_MAX - 1; number >= 1; number--) {
      if (Files.exists(kept(number))) {
        Files.move(kept(number), kept(number + 1), StandardCopyOption.REPLACE_EXISTING);
      }
    }
    return Files.move(copy, newest);
  }

  private Path kept(int number) {
    return sibling(".kept-" + number);
  }

  private Path sibling(String suffix) {
    return path.resolveSibling(path.getFileName() + suffix);
  }

  /** Splits bytes into frames and collects their entries. */
  private static final class Reader<T> {
    private final Decoder<T> decoder;
    private final int entriesMax;
    private final List<T> entries = new ArrayList<>();

    // A longer frame is cut off here and then fails its checksum.
    private final ByteBuffer frame = ByteBuffer.allocate(ENTRY_BYTES_MAX + OVERHEAD_BYTES);
    private boolean isEscaped;
    private boolean hasHeader;
    private int version = VERSION;
    private int written;
    private int decoded;
    private int surplus;
    private @Nullable String damage;

    Reader(Decoder<T> decoder, int entriesMax) {
      this.decoder = decoder;
      this.entriesMax = entriesMax;
    }

    void take(byte next) throws IOException {
      if (next == END) {
        if (frame.position() > 0) {
          onFrame(frame.position() - Integer.BYTES);
        }
        frame.clear();
      } else if (next != ESCAPE && frame.hasRemaining()) {
        frame.put(isEscaped ? unescaped(next) : next);
      }
      isEscaped = next == ESCAPE;
    }

    private static byte unescaped(byte next) {
      return switch (next) {
        case ESCAPED_END -> END;
        case ESCAPED_ESCAPE -> ESCAPE;
        default -> next;
      };
    }

    private void onFrame(int checksumAt) throws IOException {
      if (checksumAt < Integer.BYTES
          || frame.getInt(checksumAt) != checksum(frame.array(), checksumAt)) {
        onDamage("a checksum does not match");
        return;
      }
      int index = frame.getInt(0);
      byte[] body = Arrays.copyOfRange(frame.array(), Integer.BYTES, checksumAt);
      if (index == HEADER_INDEX) {
        onHeader(body);
      } else {
        onEntry(index, body);
      }
    }

    private void onHeader(byte[] body) throws IOException {
      // A run of 0xFF, as on erased flash, has a valid checksum and this index, but no body.
      if (body.length < HEADER_BYTES) {
        onDamage("the header is too short");
        return;
      }
      written = Math.max(written, ByteBuffer.wrap(body).getInt(1 + Long.BYTES));
      version = Byte.toUnsignedInt(body[0]);
      if (version != VERSION) {
        throw new IOException("version must be " + VERSION + ", was " + version);
      }
      hasHeader = true;
    }

    private void onEntry(int index, byte[] body) {
      written = Math.max(written, index + 1);
      try {
        T value = decoder.decode(index, body);
        decoded++;
        if (value != null && entries.size() < entriesMax) {
          entries.add(value);
        } else if (value != null) {
          surplus++;
        }
      } catch (IOException | IllegalArgumentException e) {
        onDamage("record " + index + ": " + e.getMessage());
      }
    }

    void onDamage(String what) {
      if (damage == null) {
        damage = what;
      }
    }

    Content<T> content() {
      if (!hasHeader || decoded < written) {
        onDamage("a part of the file is missing");
      }
      return new Content<>(entries, Math.max(0, written - decoded), surplus, damage);
    }
  }
}
