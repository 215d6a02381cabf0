package io.phial.core;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Converts payloads to text for display and JSON. */
public final class PayloadText {
  private static final String BASE64 = "base64:";

  private PayloadText() {}

  /** Like {@link #of}, but for people: a log loses its colours, and survives a few stray bytes. */
  public static String readable(byte[] payload) {
    String text = new String(payload, StandardCharsets.UTF_8);
    boolean isBinary = 8 * text.chars().filter(c -> c == 0xFFFD).count() > text.length();
    return isBinary ? of(payload) : text.replaceAll("\\e\\[[0-9;?]*[A-Za-z]", "");
  }

  /**
   * Returns the payload as text if it is UTF-8, otherwise as Base64 prefixed by {@value #BASE64}.
   */
  public static String of(byte[] payload) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(payload)).toString();
    } catch (CharacterCodingException e) {
      return BASE64 + Base64.getEncoder().encodeToString(payload);
    }
  }
}
