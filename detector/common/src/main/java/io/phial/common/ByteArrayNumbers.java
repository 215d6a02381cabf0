package io.phial.common;

/**
 * Reads and writes numbers in byte arrays. Uses network byte order, except for hashes, which are
 * little-endian.
 */
public final class ByteArrayNumbers {
  private ByteArrayNumbers() {}

  public static void put(byte[] data, int from, long value, int bytes) {
    for (int i = 0; i < bytes; i++) {
      data[from + i] = (byte) (value >>> (8 * (bytes - 1 - i)));
    }
  }

  public static long get(byte[] data, int from, int bytes) {
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value = value << 8 | (data[from + i] & 0xff);
    }
    return value;
  }

  public static void putLittleEndian(byte[] data, int from, long value, int bytes) {
    for (int i = 0; i < bytes; i++) {
      data[from + i] = (byte) (value >>> (8 * i));
    }
  }
}
