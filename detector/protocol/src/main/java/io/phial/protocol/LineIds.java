package io.phial.protocol;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * How a TCP line spells an id. One word stands for itself. A lone {@code =} says that the next word
 * is percent-encoded, as in {@code = nightly%20backup}.
 */
public final class LineIds {
  /** The word before an encoded id. It cannot be mistaken for a key, which is never empty. */
  static final String MARK = "=";

  static final String RULE = "id must be one word, or = and a percent-encoded word";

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
    try {
      String id = URLDecoder.decode(word.replace("+", "%2B"), StandardCharsets.UTF_8);
      // With an equals sign, the word is a key, and the id is missing.
      return word.indexOf('=') < 0 && ClientIds.isValid(id) ? id : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
