package io.phial.node.config;

import java.time.ZoneId;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * One option of an entry, such as a job's {@code grace}. Its name is the same in files, in the API
 * and on the command line.
 *
 * @param example a valid value
 * @param help what it does, and its default
 */
record Field(String name, Type type, String example, String help) {
  /** How a value is written. The entry's own constructor checks its range. */
  enum Type {
    /** Kept exactly. */
    TEXT,
    /** Its letter case does not matter. */
    WORD,
    DURATION,
    INTEGER,
    BOOLEAN,
    CRON,
    ZONE,
    URL,
    /** Kept exactly, and never shown. */
    SECRET,
    /** A map, kept as lines of {@code name=value}. */
    LABELS,
    /** A map, kept as lines of {@code Name: value}, and never shown. */
    HEADERS
  }

  /** A class of its own, so that only a file with a zone loads them. */
  private static final class Zones {
    static final Map<String, String> BY_LOWER_CASE =
        ZoneId.getAvailableZoneIds().stream()
            .collect(Collectors.toMap(name -> name.toLowerCase(Locale.ROOT), name -> name));
  }

  boolean isMap() {
    return type == Type.LABELS || type == Type.HEADERS;
  }

  boolean isSecret() {
    return type == Type.SECRET || type == Type.HEADERS;
  }

  /** What stands between a name and its value in the lines of a map. */
  String separator() {
    return type == Type.LABELS ? "=" : ": ";
  }

  /** A line gives a map by repeating an option, as in {@code label=a=1 label=b=2}. */
  String nameInOneLine() {
    return isMap() ? name.substring(0, name.length() - 1) : name;
  }

  /**
   * Returns a value in the one spelling that the constructors read.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  String canonical(String typed) {
    String text = typed.strip();
    return switch (type) {
      case TEXT, SECRET, LABELS, HEADERS -> typed;
      case WORD -> text.toLowerCase(Locale.ROOT);
      case DURATION -> checked(text, ValueTypes.anyDuration());
      case INTEGER -> checked(text, ValueTypes.wholeNumber());
      case BOOLEAN -> checked(text, ValueTypes.truth());
      case CRON -> text.startsWith("@") ? text.toLowerCase(Locale.ROOT) : text;
      case ZONE -> Zones.BY_LOWER_CASE.getOrDefault(text.toLowerCase(Locale.ROOT), text);
      case URL -> {
        int end = Math.max(0, text.indexOf("://"));
        yield text.substring(0, end).toLowerCase(Locale.ROOT) + text.substring(end);
      }
    };
  }

  private String checked(String text, ValueType<?> kind) {
    try {
      Object value = kind.parse(text);
      return type == Type.DURATION ? text : value.toString();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(new Violation(name, kind.bound(), text).message(), e);
    }
  }
}
