package io.phial.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * A key, password or header that prints as a mask, so a setting, record or message that holds it
 * cannot leak it. Only {@link #bytes} and {@link #text} reveal it. Immutable.
 *
 * <p>Text that is not yet parsed, or that a library wrote, has no such type. {@link #hideIn} and
 * {@link #quote} recognise secrets in it by their form.
 */
public final class Secret {
  /** What is printed instead of a secret. */
  public static final String MASK = "******";

  // No match includes a quotation mark or a backslash, so JSON stays valid.
  private static final Pattern CERTAIN =
      Pattern.compile(
          "(?<=://)[^\\s/\"\\\\]+(?=@)|(?<=/ping/)[\\w-]{22,}|\\beyJ[\\w-]++\\.[\\w-]++\\.[\\w-]*");
  private static final Pattern QUERY = Pattern.compile("(://[^\\s?\"\\\\]*+\\?)[^\\s\"\\\\]+");
  // A key as PEM, as PEM in base64 or as DER in base64; a token; a gossip key; a hexadecimal key.
  private static final Pattern KEY =
      Pattern.compile(
          "(?s)(-----BEGIN|LS0tLS1CRUdJT|\\bM[HI][A-Za-z0-9+/]{62}).*"
              + "|(?<![\\w/.-])(eyJ[\\w-]++\\.[\\w.-]++|\\d+:[\\w+/]{22,}=*"
              + "|[\\p{XDigit}-]{32,}+(?![\\w/.]))");
  private static final Pattern USER = Pattern.compile("(?<=://)\\S+(?=@)|(?<!\\S)[^\\s/]+(?=@)");
  private static final Pattern PATH = Pattern.compile("(://[^\\s/?]*+[/?]|\\?)\\S+");
  private static final Pattern OPTION =
      Pattern.compile("(?is)(\\b(?:password|header|secret|routing[-_]key)=)(?!\\*{6}).+");

  private final byte[] bytes;
  private final boolean isGenerated;

  /** Copies a key, and notes whether this process has made it up. */
  public Secret(byte[] bytes, boolean isGenerated) {
    this.bytes = bytes.clone();
    this.isGenerated = isGenerated;
  }

  /** Wraps a text. An empty one means that there is no secret. */
  public static Secret of(String text) {
    return new Secret(text.getBytes(UTF_8), false);
  }

  /** Masks what is secret in any text: tokens, ping secrets, and a URL's user and query. */
  public static String hideIn(String text) {
    // Every log line comes here, and the patterns were 2 % of a node's time in a storm.
    if (!text.contains("://") && !text.contains("/ping/") && !text.contains("eyJ")) {
      return text;
    }
    return QUERY.matcher(CERTAIN.matcher(text).replaceAll(MASK)).replaceAll("$1" + MASK);
  }

  /** Prepares refused input for an error. It also masks URL paths and what looks like a key. */
  public static String quote(String input) {
    String text = USER.matcher(KEY.matcher(input).replaceAll(MASK)).replaceAll(MASK);
    text = OPTION.matcher(text).replaceAll("$1" + MASK);
    return PATH.matcher(text).replaceAll("$1" + MASK);
  }

  /** Whether a text starts like a token or a key, which nobody would use as a file name. */
  public static boolean looksLikeKey(String text) {
    return KEY.matcher(text).lookingAt();
  }

  /** True if this process generated the secret, so that a restart would lose it. */
  public boolean isGenerated() {
    return isGenerated;
  }

  /** Whether no secret was given. */
  public boolean isEmpty() {
    return bytes.length == 0;
  }

  /** Reveals a copy of the key. */
  public byte[] bytes() {
    return bytes.clone();
  }

  /** Reveals the text. */
  public String text() {
    return new String(bytes, UTF_8);
  }

  /** Returns the SHA-256 hash. */
  public byte[] digest() {
    try {
      return MessageDigest.getInstance("SHA-256").digest(bytes);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Secret that && MessageDigest.isEqual(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  @Override
  public String toString() {
    return isEmpty() ? "" : MASK;
  }
}
