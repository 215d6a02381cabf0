package io.phial.core;

import io.phial.core.spec.ClientSpec;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Pattern;

/** Converts payloads to text for display and JSON. */
public final class PayloadText {
  private static final String BASE64 = "base64:";

  /** ECMA-48: control sequences such as colours, commands such as links, and other escapes. */
  private static final Pattern ESCAPES =
      Pattern.compile("\\e(?:\\[[0-?]*+[ -/]*+[@-~]|][^\\a\\e\\n]*+(?:\\a|\\e\\\\)|[ -/]++[0-~])");

  private PayloadText() {}

  /** Returns the log of a job, or the payload of any other client. */
  public static String of(ClientSpec client, byte[] payload) {
    return client.isJob() ? log(payload) : of(payload);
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

  /** Returns a log without its colours, and with U+FFFD for the bytes that are not UTF-8. */
  public static String log(byte[] log) {
    return withoutColours(new String(log, StandardCharsets.UTF_8));
  }

  /** Removes the escape sequences that were meant for a terminal. */
  public static String withoutColours(String text) {
    return ESCAPES.matcher(text).replaceAll("");
  }
}
