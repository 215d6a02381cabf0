package io.phial.node.config;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One item of a list as it was written, in either form, before its values are checked. Not
 * thread-safe.
 */
final class Entry {
  final Place place;
  final Map<String, String> options = new LinkedHashMap<>();
  final Map<String, Place> places = new LinkedHashMap<>();

  /** Whether some of it could not be read. Errors about what it lacks would then mislead. */
  boolean isDamaged;

  Entry(Place place) {
    this.place = place;
  }

  /** Returns false if the option has a value already. A map takes any number of lines. */
  boolean put(Field field, String value, Place at) {
    boolean isFirst = places.putIfAbsent(field.name(), at) == null;
    if (!value.isEmpty()) {
      options.merge(
          field.name(), value, (before, next) -> field.isMap() ? before + "\n" + next : before);
    }
    return isFirst || field.isMap();
  }
}
