package io.phial.protocol;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a TCP line spells an id. One word stands for itself. A lone {@code =} says that the next word
 * is percent-encoded, as in {@code = nightly%20backup}.
 */
public final class LineIds {
  /** The word before an encoded id. It cannot be mistaken for a key, which is never empty. */
  static final String MARK = "=";

  static final String RULE = "id must be one word, or = and a percent-encoded word";

  private static final HexFormat PERCENT = HexFormat.of().withPrefix("%");
  private static final Pattern ESCAPES = Pattern.compile("(?:%\\p{XDigit}{2})++");

  /** With an equals sign, the word is a key, and the id is missing. */
  private static final Pattern MALFORMED = Pattern.compile("=|%(?!\\p{XDigit}{2})");

  private LineIds() {}

  /** Spells the id of a {@code HEARTBEAT} or {@code DOWN} line, in which keys may follow. */
  public static String encode(String id) {
    return id.indexOf('=') < 0 ? encodeForRun(id) : marked(id);
  }

  /** Spells the id of a {@code RUN} line, in which a word may contain {@code =}. */
  public static String encodeForRun(String id) {
    return id.indexOf(' ') < 0 ? id : marked(id);
  }

  private static String marked(String id) {
    return MARK + " " + id.replace("%", "%25").replace(" ", "%20").replace("=", "%3D");
  }

  /** Decodes the word after the mark, in which a plus is not a space. Null if it is no valid id. */
  static @Nullable String decode(String word) {
    String id = ESCAPES.matcher(word).replaceAll(found -> replacement(found.group()));
    return !MALFORMED.matcher(word).find() && ClientIds.isValid(id) ? id : null;
  }

  private static String replacement(String escapes) {
    return Matcher.quoteReplacement(new String(PERCENT.parseHex(escapes), StandardCharsets.UTF_8));
  }
}
