package io.phial.node.store;

import static io.phial.core.Bounds.check;

import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * The cluster's event log: a fixed-size ring that all nodes append to and read. Small named marks
 * store the progress of readers.
 *
 * <p>Positions count entries from the start of the log. The log is reset when all nodes stop, or
 * when a partition heals and the larger side's log wins. A reader detects a reset because the entry
 * before its position has changed.
 *
 * <p>Thread-safe and non-blocking. Futures behave like those of {@link ClusterStore}.
 */
public interface SharedLog {
  /** The longest entry in bytes. */
  int ENTRY_BYTES_MAX = 16 << 10;

  /** Maximum entries per append or page. */
  int PAGE_MAX = 512;

  /** The longest mark in bytes. */
  int MARK_BYTES_MAX = 1 << 20;

  /**
   * Appends entries atomically and in order. A full ring overwrites its oldest entries.
   *
   * <p>An append that timed out may still succeed, so entries need a key by which readers detect
   * duplicates.
   */
  Future<Void> appendEvents(List<byte[]> entries);

  /**
   * Reads the available entries without waiting for new ones.
   *
   * @param from the first position; if it was overwritten, reading starts at the oldest entry
   * @param max 1 to {@value #PAGE_MAX}
   */
  Future<LogPage> readEvents(long from, int max);

  /** Reads a mark. */
  Future<Optional<byte[]>> readMark(String name);

  /**
   * Writes a mark. When a partition heals, the higher version wins.
   *
   * @param name 1 to 128 characters
   * @param version grows with every write
   * @param mark at most {@value #MARK_BYTES_MAX} bytes
   */
  Future<Void> writeMark(String name, long version, byte[] mark);

  /**
   * Writes a mark if the stored one has the version before, which is 0 if there is none. The
   * default suits a store with a single writer.
   *
   * @return false if another node wrote first
   */
  default Future<Boolean> swapMark(String name, long version, byte[] mark) {
    return writeMark(name, version, mark).map(true);
  }

  /**
   * Validates entries before an append.
   *
   * @throws IllegalArgumentException when there are too many entries or one is too long
   */
  static void checkEntries(List<byte[]> entries) {
    check(entries.size() <= PAGE_MAX, "entries", "at most " + PAGE_MAX, entries.size());
    for (byte[] entry : entries) {
      int bytes = entry.length;
      check(bytes <= ENTRY_BYTES_MAX, "entry", "at most " + ENTRY_BYTES_MAX + " bytes", bytes);
    }
  }

  /**
   * Checks a mark.
   *
   * @throws IllegalArgumentException when name or mark are out of bounds
   */
  static void checkMark(String name, byte[] mark) {
    check(!name.isEmpty() && name.length() <= 128, "name", "1 to 128 characters", name.length());
    check(
        mark.length <= MARK_BYTES_MAX, "mark", "at most " + MARK_BYTES_MAX + " bytes", mark.length);
  }
}
