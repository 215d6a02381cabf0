package io.phial.node.access.tcp;

import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.BeatLine;
import io.phial.core.wire.ClientTraits;

/** What a client has declared over its connection, and whether a further line says anything new. */
final class DeclaredParameters {
  private DeclaredParameters() {}

  /** The interval that a line declares, or 0. */
  static long nanos(BeatLine line) {
    return line.intervalMillis() * 1_000_000L;
  }

  /** The interval that a client declared, which may not be the one that it keeps; or 0. */
  static long nanos(ClientSpec spec) {
    return spec.terms().chosen()
        ? spec.terms().declaredMillis() * 1_000_000L
        : spec.intervalNanos();
  }

  /**
   * False for the same again: many a program says it each time, and each registration costs the
   * store.
   */
  static boolean differs(BeatLine line, ClientSpec current, ClientTraits known) {
    return (!line.id().isEmpty() && !line.id().equals(current.id()))
        || (line.intervalMillis() > 0 && nanos(line) != nanos(current))
        || (line.incarnation() > 0 && line.incarnation() != current.incarnation())
        || (line.canFollow() && !current.terms().follows())
        || !line.usage().after(known).equals(known);
  }
}
