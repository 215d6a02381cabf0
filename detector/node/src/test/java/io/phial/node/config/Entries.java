package io.phial.node.config;

import java.util.List;
import java.util.Map;

/** Reads expectations in the one-line form, as a node's settings do. */
public final class Entries {
  private Entries() {}

  /** Returns the probe with its secrets, or throws {@link IllegalArgumentException}. */
  public static Expectation probe(String line) {
    List<Expectation> all = of("PHIAL_PROBE_TARGETS", line);
    if (all.size() != 1) {
      throw new IllegalArgumentException("not one probe");
    }
    return all.getFirst();
  }

  static List<Expectation> of(String variable, String line) {
    try {
      return ConfigLoader.load(null, Map.of(variable, line), Map.of())
          .config()
          .declared()
          .expectations()
          .stream()
          .map(one -> one.toStore(null))
          .toList();
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
