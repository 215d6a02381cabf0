package io.phial.bench;

import java.util.Arrays;
import java.util.Optional;

/** How much a comparison measures. */
enum Extent {
  /** All detectors and operations; about twenty minutes. */
  ALL(""),

  /** Phial and Cassandra, the fastest alternative, at all sizes; about two minutes. */
  FASTEST("--fastest"),

  /** Phial and Cassandra up to 100,000 clients; under a minute, but imprecise. */
  GLANCE("--quick");

  private final String option;

  Extent(String option) {
    this.option = option;
  }

  static Optional<Extent> of(String option) {
    return Arrays.stream(values()).filter(e -> e != ALL && e.option.equals(option)).findFirst();
  }
}
