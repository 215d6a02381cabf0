package io.phial.common;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * The fields at the end of a format: any number of tag (1 byte), length (varint) and value. Readers
 * skip tags that they do not know, so a later version can add a field. Never reuse a tag.
 */
public final class OptionalFields {
  private static final OptionalFields NONE = new OptionalFields(Map.of());

  private final Map<Integer, ByteBuffer> values;

  private OptionalFields(Map<Integer, ByteBuffer> values) {
    this.values = values;
  }

  /** Writes a field, unless its value is empty. */
  public static void write(int tag, byte[] value, ByteBuffer out) {
    if (value.length > 0) {
      WirePrimitives.writeBytes(value, out.put((byte) tag));
    }
  }

  /** Writes a number of 0 or more in at most 11 bytes, unless it is 0. */
  public static void write(int tag, long number, ByteBuffer out) {
    if (number != 0) {
      int lengthAt = out.put((byte) tag).position();
      WirePrimitives.writeNumber(number, out.put((byte) 0));
      out.put(lengthAt, (byte) (out.position() - lengthAt - 1));
    }
  }

  /**
   * Reads fields up to the buffer's limit.
   *
   * @throws MalformedFrameException if the last field is truncated
   */
  public static OptionalFields read(ByteBuffer in) throws MalformedFrameException {
    if (!in.hasRemaining()) {
      return NONE;
    }
    Map<Integer, ByteBuffer> values = new HashMap<>();
    while (in.hasRemaining()) {
      values.put(WirePrimitives.readByte(in), WirePrimitives.readSlice(in));
    }
    return new OptionalFields(values);
  }

  /** Returns a field's value, which is empty if the field is absent. */
  public ByteBuffer bytes(int tag) {
    ByteBuffer value = values.get(tag);
    return value == null ? ByteBuffer.allocate(0) : value.duplicate();
  }

  /**
   * Returns a field's number, or 0 if the field is absent.
   *
   * @throws MalformedFrameException if it is not a number up to {@code max}
   */
  public long number(int tag, long max) throws MalformedFrameException {
    return values.containsKey(tag) ? WirePrimitives.readNumber(bytes(tag), max) : 0;
  }
}
