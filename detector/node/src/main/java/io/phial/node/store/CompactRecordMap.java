package io.phial.node.store;

import io.phial.core.wire.SipHash;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A compact map from client id to encoded record. Each entry is one array, prefixed by the id, in a
 * hash table with linear probing. One table per slot keeps resizing fast. Not thread-safe.
 */
final class CompactRecordMap {

  private static final byte[][] NONE = new byte[1][];
  private static final int ENTRIES_MIN = 4;

  // A random hash key prevents deliberate collisions.
  private final long k0 = ThreadLocalRandom.current().nextLong();
  private final long k1 = ThreadLocalRandom.current().nextLong();
  private final byte[][][] tables;
  private final int[] sizes;
  private int size;
  private int cursor;

  CompactRecordMap(int slots) {
    tables = new byte[slots][][];
    Arrays.fill(tables, NONE);
    sizes = new int[slots];
  }

  int size() {
    return size;
  }

  private static byte[] bytes(String id) {
    byte[] bytes = id.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > 255) {
      throw new IllegalArgumentException("id must be at most 255 bytes, was " + bytes.length);
    }
    return bytes;
  }

  private static int idLength(byte[] entry) {
    return entry[0] & 0xFF;
  }

  private int home(byte[][] table, byte[] data, int from, int length) {
    return (int) SipHash.hash(k0, k1, data, from, length) & table.length - 1;
  }

  /** Returns the index of an id, or the free index to insert it at. A table is never full. */
  private int find(byte[][] table, byte[] id) {
    int i = home(table, id, 0, id.length);
    while (table[i] != null && !isOf(table[i], id)) {
      i = i + 1 & table.length - 1;
    }
    return i;
  }

  private static boolean isOf(byte[] entry, byte[] id) {
    return idLength(entry) == id.length && Arrays.equals(entry, 1, 1 + id.length, id, 0, id.length);
  }

  private static byte[] record(byte[] entry) {
    return Arrays.copyOfRange(entry, 1 + idLength(entry), entry.length);
  }

  byte @Nullable [] get(int slot, String id) {
    byte[][] table = tables[slot];
    byte[] entry = table[find(table, bytes(id))];
    return entry == null ? null : record(entry);
  }

  /** Adds or replaces a record. */
  void put(int slot, String id, byte[] record) {
    byte[] name = bytes(id);
    byte[] entry = new byte[1 + name.length + record.length];
    entry[0] = (byte) name.length;
    System.arraycopy(name, 0, entry, 1, name.length);
    System.arraycopy(record, 0, entry, 1 + name.length, record.length);
    int at = find(tables[slot], name);
    if (tables[slot][at] == null) {
      size++;
      if (++sizes[slot] > tables[slot].length / 4 * 3) {
        grow(slot);
        at = find(tables[slot], name);
      }
    }
    tables[slot][at] = entry;
  }

  private void grow(int slot) {
    byte[][] from = tables[slot];
    byte[][] to = new byte[Math.max(ENTRIES_MIN, from.length * 2)][];
    for (byte[] entry : from) {
      if (entry != null) {
        int i = home(to, entry, 1, idLength(entry));
        while (to[i] != null) {
          i = i + 1 & to.length - 1;
        }
        to[i] = entry;
      }
    }
    tables[slot] = to;
  }

  void remove(int slot, String id) {
    int at = find(tables[slot], bytes(id));
    if (tables[slot][at] != null) {
      removeAt(slot, at);
    }
  }

  /** Removes an entry and closes the gap, so that probing does not stop early. */
  private void removeAt(int slot, int at) {
    byte[][] table = tables[slot];
    int mask = table.length - 1;
    int gap = at;
    for (int i = at + 1 & mask; table[i] != null; i = i + 1 & mask) {
      int home = home(table, table[i], 1, idLength(table[i]));
      if ((i - home & mask) >= (i - gap & mask)) {
        table[gap] = table[i];
        gap = i;
      }
    }
    table[gap] = null;
    size--;
    if (--sizes[slot] == 0) {
      tables[slot] = NONE;
    }
  }

  /** Removes one record, cycling through the slots. */
  void removeAny() {
    for (int tried = 0; tried < tables.length; tried++) {
      cursor = (cursor + 1) % tables.length;
      for (int i = 0; i < tables[cursor].length; i++) {
        if (tables[cursor][i] != null) {
          removeAt(cursor, i);
          return;
        }
      }
    }
  }

  /** Visits all records of a slot. The map must not change during the visit. */
  void forEach(int slot, Consumer<byte[]> visitor) {
    for (byte[] entry : tables[slot]) {
      if (entry != null) {
        visitor.accept(record(entry));
      }
    }
  }
}
