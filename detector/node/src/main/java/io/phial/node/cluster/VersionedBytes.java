package io.phial.node.cluster;

import static io.phial.common.Bounds.check;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The format of values in the shared maps: an 8-byte big-endian version, then the value. Swaps and
 * merges compare only the version. It is the epoch for a view.
 */
final class VersionedBytes {
  private VersionedBytes() {}

  static byte[] pack(long version, byte[] value) {
    return ByteBuffer.allocate(Long.BYTES + value.length).putLong(version).put(value).array();
  }

  /** Returns the version, or {@link Long#MIN_VALUE} if the input is too short. */
  static long version(byte[] packed) {
    return packed.length < Long.BYTES ? Long.MIN_VALUE : ByteBuffer.wrap(packed).getLong();
  }

  /**
   * The value's bytes.
   *
   * @throws IllegalArgumentException when the bytes are too short
   */
  static byte[] value(byte[] packed) {
    check(packed.length >= Long.BYTES, "packed length", "at least 8", packed.length);
    return Arrays.copyOfRange(packed, Long.BYTES, packed.length);
  }
}
