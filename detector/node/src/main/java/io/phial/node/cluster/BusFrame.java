package io.phial.node.cluster;

import static io.phial.common.Bounds.check;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * A bus message: the name's length in one byte, the name in ASCII, then the body.
 *
 * @param name the operation or topic, 1 to 64 printable ASCII characters
 * @param body the payload
 */
record BusFrame(String name, Buffer body) {
  private static final Pattern NAME = Pattern.compile("[!-~]{1,64}");

  BusFrame {
    check(NAME.matcher(name).matches(), "name", "1 to 64 printable ASCII characters", name);
  }

  Buffer encode() {
    byte[] ascii = name.getBytes(StandardCharsets.US_ASCII);
    return Buffer.buffer(1 + ascii.length + body.length())
        .appendByte((byte) ascii.length)
        .appendBytes(ascii)
        .appendBuffer(body);
  }

  /**
   * Reads a frame.
   *
   * @throws IllegalArgumentException if the frame is malformed
   */
  static BusFrame decode(Buffer frame) {
    if (frame.length() < 1 || frame.length() < 1 + frame.getUnsignedByte(0)) {
      throw new IllegalArgumentException(
          "frame must contain its name, length was " + frame.length());
    }
    int bodyAt = 1 + frame.getUnsignedByte(0);
    String name = new String(frame.getBytes(1, bodyAt), StandardCharsets.US_ASCII);
    return new BusFrame(name, frame.getBuffer(bodyAt, frame.length()));
  }
}
