package io.phial.node.config;

import io.phial.node.config.YamlValue.Absent;
import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Scalar;
import io.phial.node.config.YamlValue.Sequence;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A value in another program's YAML file, read with the limits and the errors of Phial's own files.
 * The accessors throw {@link ShapeException} if it has another shape. Immutable.
 */
public final class ForeignYaml {
  private final String name;
  private final Place place;
  private final YamlValue value;

  /** Says which value has the wrong shape. It quotes no value. */
  public static final class ShapeException extends IllegalArgumentException {
    private ShapeException(String message) {
      super(message);
    }
  }

  private ForeignYaml(String name, Place place, YamlValue value) {
    this.name = name;
    this.place = place;
    this.value = value;
  }

  /** Returns the documents that are not empty. If the text is no YAML, it adds a problem. */
  public static List<ForeignYaml> documents(String source, String text, List<String> problems) {
    return YamlReader.documents(source, text, problems).stream()
        .map(document -> new ForeignYaml("the file", document.place(), document))
        .toList();
  }

  /** Returns where it was written, or for a missing key where its map was. */
  public Place place() {
    return place;
  }

  /** Returns whether it is null or missing. */
  public boolean isAbsent() {
    return value instanceof Absent;
  }

  /** Returns a single value as it was typed; empty if it is absent. */
  public String text() {
    return switch (value) {
      case Absent _ -> "";
      case Scalar scalar -> scalar.text();
      default -> throw needs("a single value");
    };
  }

  /** Returns the items of a list; none if it is absent. */
  public List<ForeignYaml> items() {
    return switch (value) {
      case Absent _ -> List.of();
      case Sequence list ->
          list.items().stream()
              .map(item -> new ForeignYaml("an item of " + name, item.place(), item))
              .toList();
      default -> throw needs("a list");
    };
  }

  /** Returns the pairs of a map in their order; none if it is absent. */
  public Map<String, ForeignYaml> pairs() {
    Map<String, ForeignYaml> pairs = new LinkedHashMap<>();
    if (value instanceof Mapping map) {
      for (YamlValue.Pair pair : map.pairs()) {
        if (pairs.put(pair.key(), new ForeignYaml(pair.key(), pair.place(), pair.value()))
            != null) {
          throw new ShapeException(pair.key() + " must be given once");
        }
      }
    } else if (!isAbsent()) {
      throw needs("a map");
    }
    return pairs;
  }

  /** Returns the value of a map's key, which may be absent. */
  public ForeignYaml get(String key) {
    return pairs().getOrDefault(key, new ForeignYaml(key, place, new Absent(place)));
  }

  private ShapeException needs(String shape) {
    return new ShapeException(name + " must be " + shape + ", was " + value.shape());
  }
}
