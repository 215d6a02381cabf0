package io.phial.testkit;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Builds raw MQTT packets, so that tests can corrupt any byte. */
public final class Mqtt {
  /** The protocol level of MQTT 3.1.1. */
  public static final int V311 = 4;

  /** The protocol level of MQTT 5. */
  public static final int V5 = 5;

  /** The CONNECT flag for a clean session. */
  public static final int CLEAN = 2;

  /** The CONNECT flag for a last will. */
  public static final int WILL = 4;

  private static final int BODY_BYTES_MAX = 16_383;
  private static final byte[] WILL_TOPIC = string("lost/a");
  private static final byte[] WILL_MESSAGE = string("gone");

  private Mqtt() {}

  /**
   * Builds a packet.
   *
   * @param header its first byte
   * @param parts what follows the length, at most {@value #BODY_BYTES_MAX} bytes
   */
  public static byte[] packet(int header, byte[]... parts) {
    byte[] body = joined(parts);
    if (body.length > BODY_BYTES_MAX) {
      throw new IllegalArgumentException("body must be at most 16383 bytes, was " + body.length);
    }
    byte[] length =
        body.length < 0x80
            ? new byte[] {(byte) body.length}
            : new byte[] {(byte) (0x80 | body.length), (byte) (body.length >> 7)};
    return joined(new byte[] {(byte) header}, length, body);
  }

  /** A CONNECT with a keep alive of a minute; well-formed when the arguments are. */
  public static byte[] connect(String protocol, int version, int flags, String id) {
    byte[] head = {(byte) version, (byte) flags, 0, 60};
    byte[] none = properties(version);
    byte[] will = (flags & WILL) == 0 ? new byte[0] : joined(none, WILL_TOPIC, WILL_MESSAGE);
    return packet(0x10, string(protocol), head, none, string(id), will);
  }

  /** Returns an empty property list for MQTT 5, and no bytes otherwise. */
  public static byte[] properties(int version) {
    return new byte[version == V5 ? 1 : 0];
  }

  /** Encodes a packet identifier or a length. */
  public static byte[] number(int id) {
    return new byte[] {(byte) (id >> 8), (byte) id};
  }

  /** Encodes a length-prefixed string of at most {@value #BODY_BYTES_MAX} characters. */
  public static byte[] string(String text) {
    return joined(number(text.length()), text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Concatenates the parts. */
  public static byte[] joined(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      all.writeBytes(part);
    }
    return all.toByteArray();
  }
}
