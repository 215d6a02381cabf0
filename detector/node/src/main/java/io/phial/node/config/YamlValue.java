package io.phial.node.config;

import java.util.List;
import java.util.Locale;

/** A value of a YAML document, with its aliases and merges resolved. Immutable. */
sealed interface YamlValue {
  Place place();

  /** YAML's null in any spelling. Templates write it for what is not set. */
  record Absent(Place place) implements YamlValue {}

  /** A single value as it was typed, so that the id {@code no} stays a text and 010 stays ten. */
  record Scalar(Place place, String text) implements YamlValue {}

  record Sequence(Place place, List<YamlValue> items) implements YamlValue {}

  record Mapping(Place place, List<Pair> pairs) implements YamlValue {}

  /** A key and its value. The place is that of the key. */
  record Pair(Place place, String key, YamlValue value) {
    /** Returns the key in Phial's spelling, which is lower case with hyphens. */
    String name() {
      return key.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** As in Compose, such a key only holds anchors for the others. */
    boolean isExtension() {
      return name().startsWith("x-");
    }
  }

  /** Returns what this is, for an error. */
  default String shape() {
    return switch (this) {
      case Absent _ -> "empty";
      case Scalar _ -> "a single value";
      case Sequence _ -> "a list";
      case Mapping _ -> "a map";
    };
  }
}
