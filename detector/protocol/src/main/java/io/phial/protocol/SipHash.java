package io.phial.protocol;

import org.jspecify.annotations.Nullable;

/**
 * SipHash-2-4, a keyed hash that is fast on the few bytes of a beat (Aumasson and Bernstein, 2012).
 * Stateless and thread-safe; allocates nothing.
 *
 * <p>A result is the 64-bit number whose little-endian bytes are the canonical output.
 */
public final class SipHash {
  private SipHash() {}

  /** Hashes a part of an array under the key {@code (k0, k1)}. */
  public static long hash(long k0, long k1, byte[] data, int from, int length) {
    long tail = littleEndian(data, from + (length & ~7), length & 7);
    return hash(k0, k1, data, from, 0, tail, length);
  }

  /**
   * Hashes a message of less than 8 bytes that is given as a number.
   *
   * @param bytes the message, first byte lowest
   * @param length 0 to 7
   */
  public static long hashShort(long k0, long k1, long bytes, int length) {
    return hash(k0, k1, null, 0, 0, bytes, length);
  }

  /** Hashes 9 bytes: those of the number, lowest first, and then one more. */
  static long hashLong(long k0, long k1, long bytes, int last) {
    return hash(k0, k1, null, 0, bytes, last & 0xff, 9);
  }

  /**
   * Absorbs the whole words of a message, then its tail, and finishes.
   *
   * @param data holds the whole words; if null, there is at most one, and it is {@code only}
   * @param tail the last {@code length % 8} bytes
   */
  private static long hash(
      long k0, long k1, byte @Nullable [] data, int from, long only, long tail, int length) {
    long v0 = k0 ^ 0x736f6d6570736575L;
    long v1 = k1 ^ 0x646f72616e646f6dL;
    long v2 = k0 ^ 0x6c7967656e657261L;
    long v3 = k1 ^ 0x7465646279746573L;
    int words = length >>> 3;
    // The four final rounds are two more steps that absorb nothing.
    for (int i = 0; i <= words + 2; i++) {
      long word = i == words ? (long) length << 56 | tail : 0;
      if (i < words) {
        word = data == null ? only : littleEndian(data, from + 8 * i, 8);
      }
      v2 ^= i == words + 1 ? 0xff : 0;
      v3 ^= word;
      for (int round = 0; round < 2; round++) {
        v0 += v1;
        v2 += v3;
        v1 = Long.rotateLeft(v1, 13) ^ v0;
        v3 = Long.rotateLeft(v3, 16) ^ v2;
        v0 = Long.rotateLeft(v0, 32);
        v2 += v1;
        v0 += v3;
        v1 = Long.rotateLeft(v1, 17) ^ v2;
        v3 = Long.rotateLeft(v3, 21) ^ v0;
        v2 = Long.rotateLeft(v2, 32);
      }
      v0 ^= word;
    }
    return v0 ^ v1 ^ v2 ^ v3;
  }

  /** Up to 8 bytes as a number, first byte lowest. */
  static long littleEndian(byte[] data, int from, int length) {
    long word = 0;
    for (int i = 0; i < length; i++) {
      word |= (data[from + i] & 0xffL) << (8 * i);
    }
    return word;
  }
}
