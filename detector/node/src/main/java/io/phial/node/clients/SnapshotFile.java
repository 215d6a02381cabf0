package io.phial.node.clients;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * A file of byte strings that is replaced atomically: written to a temporary file, synced and
 * renamed. Methods block, so call them on a worker.
 *
 * <p>Layout, big-endian: {@code PHIALSNP} (8 bytes), version (1), write time in epoch milliseconds
 * (8), entry count (4), each entry prefixed by its length (2), then the CRC-32C of all preceding
 * bytes (4, RFC 3720 appendix B.4). The whole file is rejected if it is truncated, corrupt, of
 * another version or has too many entries.
 *
 * @param path the file's location
 * @param entriesMax maximum number of entries
 */
record SnapshotFile(Path path, int entriesMax) {
  private static final byte[] MAGIC = "PHIALSNP".getBytes(StandardCharsets.US_ASCII);
  private static final int VERSION = 1;
  private static final int ENTRY_BYTES_MAX = 0xFFFF;

  /**
   * The content of a file.
   *
   * @param atEpochMillis when it was written
   * @param entries in the order of writing
   */
  record Content(long atEpochMillis, List<byte[]> entries) {}

  /**
   * Replaces the file. A failure leaves the previous file intact.
   *
   * @throws IllegalArgumentException when an entry is too long or there are too many
   * @throws IOException if the write fails
   */
  void write(long atEpochMillis, List<byte[]> entries) throws IOException {
    if (entries.size() > entriesMax) {
      throw new IllegalArgumentException(
          "entries must be at most " + entriesMax + ", was " + entries.size());
    }
    Path beside = path.resolveSibling(path.getFileName() + ".new");
    try (FileChannel channel =
            FileChannel.open(
                beside,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING);
        OutputStream file = new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16)) {
      CheckedOutputStream checked = new CheckedOutputStream(file, new CRC32C());
      DataOutputStream out = new DataOutputStream(checked);
      out.write(MAGIC);
      out.writeByte(VERSION);
      out.writeLong(atEpochMillis);
      out.writeInt(entries.size());
      for (byte[] entry : entries) {
        if (entry.length > ENTRY_BYTES_MAX) {
          throw new IllegalArgumentException("entry must be at most 65535 bytes");
        }
        out.writeShort(entry.length);
        out.write(entry);
      }
      out.writeInt((int) checked.getChecksum().getValue());
      out.flush();
      channel.force(true);
    }
    Files.move(beside, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  boolean exists() {
    return Files.exists(path);
  }

  /**
   * Reads the file.
   *
   * @throws IOException if the file is unreadable, corrupt or of another version; the message says
   *     which
   */
  Content read() throws IOException {
    try (CheckedInputStream checked =
            new CheckedInputStream(
                new BufferedInputStream(Files.newInputStream(path), 1 << 16), new CRC32C());
        DataInputStream in = new DataInputStream(checked)) {
      byte[] magic = in.readNBytes(MAGIC.length);
      int version = in.readUnsignedByte();
      if (!Arrays.equals(magic, MAGIC) || version != VERSION) {
        throw new IOException("not a snapshot of version " + VERSION);
      }
      long at = in.readLong();
      int count = in.readInt();
      if (count < 0 || count > entriesMax) {
        throw new IOException("entries must be 0 to " + entriesMax + ", was " + count);
      }
      List<byte[]> entries = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        byte[] entry = new byte[in.readUnsignedShort()];
        in.readFully(entry);
        entries.add(entry);
      }
      int expected = (int) checked.getChecksum().getValue();
      if (in.readInt() != expected || in.read() >= 0) {
        throw new IOException("the checksum does not match");
      }
      return new Content(at, entries);
    } catch (EOFException e) {
      throw new IOException("the file is truncated", e);
    }
  }
}
