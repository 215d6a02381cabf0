package io.phial.node.config;

import io.phial.core.wire.ClientIds;

/**
 * A client that must exist, or a group that needs a minimum of live members.
 *
 * @param id a client's id, or a group's prefix as in {@link ClientIds#hasPrefix}. A group loses its
 *     final slash.
 * @param min the group's minimum, or 0 for a single client
 */
public record Expectation(String id, int min) {

  /** The most expectations in the settings, and the most that the API stores. */
  public static final int COUNT_MAX = 1_000;

  private static final String MIN = " min=";

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public Expectation {
    id = min > 0 ? groupOf(id) : id;
    if (!ClientIds.isValid(id)) {
      throw new IllegalArgumentException("id " + ClientIds.problem(id));
    } else if (min > 0 && (id.endsWith("/") || id.endsWith("*"))) {
      throw new IllegalArgumentException(
          "a group must be a prefix such as shop/web or web-, was " + id);
    } else if (min < 0) {
      throw new IllegalArgumentException("min must be 0 or more, was " + min);
    }
  }

  /** Returns a prefix without its final slashes, unless it would then select other groups. */
  public static String groupOf(String prefix) {
    return prefix.replaceFirst("(?<=[^-/_.:*])/+$", "");
  }

  static Expectation parse(String text) {
    int at = text.lastIndexOf(MIN);
    return at < 0
        ? new Expectation(text, 0)
        : new Expectation(
            text.substring(0, at).strip(), Integer.parseInt(text.substring(at + MIN.length())));
  }

  /** Returns the form that the settings use. */
  public String text() {
    return isGroup() ? id + MIN + min : id;
  }

  /** Returns whether the id is a prefix. */
  public boolean isGroup() {
    return min > 0;
  }

  /** Returns the text that a right must cover. A right for {@code shop/} covers the group shop. */
  public String scope() {
    return isGroup() && !ClientIds.hasPrefix(id + "x", id) ? id + "/" : id;
  }
}
