package io.phial.common;

import static io.phial.common.Bounds.check;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Reads and writes the strings and varints of our formats. Stateless and thread-safe. */
public final class WirePrimitives {
  /** The longest id of a node. */
  public static final int ID_CHARS_MAX = 64;

  private WirePrimitives() {}

  /** True for 1 to 64 characters of [A-Za-z0-9._-]. */
  public static boolean isId(String id) {
    if (id.isEmpty() || id.length() > ID_CHARS_MAX) {
      return false;
    }
    for (int i = 0; i < id.length(); i++) {
      if (!isIdCharacter(id.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  public static boolean isIdCharacter(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '.'
        || c == '_'
        || c == '-';
  }

  public static void writeId(String id, ByteBuffer out) {
    check(isId(id), "id", "1 to 64 characters of [A-Za-z0-9._-]", id);
    writeText(id, out);
  }

  public static String readId(ByteBuffer in) throws MalformedFrameException {
    String id = readText(in, ID_CHARS_MAX);
    if (!isId(id)) {
      throw new MalformedFrameException("bad id");
    }
    return id;
  }

  /** Writes a text of printable ASCII, at most 255 characters. */
  public static void writeText(String text, ByteBuffer out) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    out.put((byte) bytes.length);
    out.put(bytes);
  }

  public static String readText(ByteBuffer in, int charsMax) throws MalformedFrameException {
    int length = readByte(in);
    if (length > charsMax) {
      throw new MalformedFrameException("text too long");
    }
    need(in, length);
    byte[] bytes = new byte[length];
    in.get(bytes);
    for (byte b : bytes) {
      if (b < 0x20 || b == 0x7F) {
        throw new MalformedFrameException("text is not printable ASCII");
      }
    }
    return new String(bytes, StandardCharsets.US_ASCII);
  }

  /** Writes a number of 0 or more in groups of 7 bits, lowest first. */
  public static void writeNumber(long value, ByteBuffer out) {
    if (value < 0) {
      throw new IllegalArgumentException("number must be 0 or more, was " + value);
    }
    long rest = value;
    while (rest > 0x7F) {
      out.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    out.put((byte) rest);
  }

  /** Reads a number; refuses more than 63 bits and anything above the bound. */
  public static long readNumber(ByteBuffer in, long max) throws MalformedFrameException {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      need(in, 1);
      byte b = in.get();
      value |= (b & 0x7FL) << shift;
      if (b >= 0) {
        if (value > max) {
          throw new MalformedFrameException("number too large");
        }
        return value;
      }
    }
    throw new MalformedFrameException("number too long");
  }

  /** Writes bytes after their length. */
  public static void writeBytes(byte[] bytes, ByteBuffer out) {
    writeNumber(bytes.length, out);
    out.put(bytes);
  }

  /** Reads what {@link #writeBytes} wrote, without copying it. */
  public static ByteBuffer readSlice(ByteBuffer in) throws MalformedFrameException {
    int length = (int) readNumber(in, Integer.MAX_VALUE);
    need(in, length);
    ByteBuffer slice = in.slice(in.position(), length);
    in.position(in.position() + length);
    return slice;
  }

  /** Reads what {@link #writeBytes} wrote. */
  public static byte[] readBytes(ByteBuffer in) throws MalformedFrameException {
    ByteBuffer slice = readSlice(in);
    byte[] bytes = new byte[slice.remaining()];
    slice.get(bytes);
    return bytes;
  }

  /** Writes any text in UTF-8, after its length. */
  public static void writeString(String text, ByteBuffer out) {
    writeBytes(text.getBytes(StandardCharsets.UTF_8), out);
  }

  /** Reads what {@link #writeString} wrote. */
  public static String readString(ByteBuffer in) throws MalformedFrameException {
    return new String(readBytes(in), StandardCharsets.UTF_8);
  }

  /** Reads a number of eight bytes. */
  public static long readLong(ByteBuffer in) throws MalformedFrameException {
    need(in, Long.BYTES);
    return in.getLong();
  }

  public static void need(ByteBuffer in, int bytes) throws MalformedFrameException {
    if (in.remaining() < bytes) {
      throw new MalformedFrameException("truncated");
    }
  }

  /** Reads one unsigned byte. */
  public static int readByte(ByteBuffer in) throws MalformedFrameException {
    need(in, 1);
    return in.get() & 0xFF;
  }
}
