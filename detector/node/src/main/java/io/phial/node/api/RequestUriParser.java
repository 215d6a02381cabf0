package io.phial.node.api;

import io.phial.core.wire.ClientIds;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decodes and validates request paths and query strings. */
final class RequestUriParser {

  private RequestUriParser() {}

  /** Decodes a path segment, preserving plus signs. */
  static String segment(String encoded) {
    return decode("path", encoded.replace("+", "%2B"));
  }

  /** Decodes and validates a client id in a path segment. */
  static String clientId(String encoded) {
    return checkId("id", segment(encoded));
  }

  static String checkId(String parameter, String id) {
    if (ClientIds.textProblem(id) != null) {
      throw RequestException.bad(
          parameter,
          "1 to " + ClientIds.LENGTH_MAX + " bytes of printable UTF-8",
          ClientIds.printable(id));
    }
    return id;
  }

  /**
   * Parses a query string.
   *
   * @param query the text after the question mark, or null
   * @param known the allowed names; others are rejected, because a misspelled filter would silently
   *     return the wrong result
   */
  static Map<String, String> parameters(@Nullable String query, Set<String> known) {
    Map<String, String> found = new LinkedHashMap<>();
    if (query == null || query.isEmpty()) {
      return found;
    }
    for (String part : query.split("&", -1)) {
      int equals = part.indexOf('=');
      String name = decode("query", equals < 0 ? part : part.substring(0, equals));
      String value = equals < 0 ? "" : decode(name, part.substring(equals + 1));
      if (!known.contains(name)) {
        throw RequestException.bad(
            "parameter", known.isEmpty() ? "absent" : "one of " + String.join(", ", known), name);
      }
      if (found.putIfAbsent(name, value) != null) {
        throw RequestException.bad(name, "given once", "given again");
      }
    }
    return found;
  }

  static int integer(String name, @Nullable String text, int min, int max, int whenAbsent) {
    if (text == null) {
      return whenAbsent;
    }
    try {
      int value = Integer.parseInt(text);
      if (value >= min && value <= max) {
        return value;
      }
    } catch (NumberFormatException e) {
      // Reported below, with the valid range.
    }
    throw RequestException.bad(name, min + " to " + max, text);
  }

  static boolean truth(String name, @Nullable String text) {
    if (text == null || text.equals("false")) {
      return false;
    }
    if (text.equals("true")) {
      return true;
    }
    throw RequestException.bad(name, "true or false", text);
  }

  private static String decode(String name, String encoded) {
    try {
      return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw RequestException.bad(name, "percent-encoded UTF-8", encoded);
    }
  }
}
