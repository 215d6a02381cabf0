package io.phial.node.cluster;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.node.metrics.Counters;

/** Metrics of the view store and the bus, all prefixed {@code phial_cluster_}. Thread-safe. */
final class ClusterMeters extends Counters {
  final Counter recordsMalformed = counter("records_malformed");
  final Counter membersEvicted = counter("members_evicted");
  final Counter rejoins = counter("rejoins");
  final Counter connectionsRefused = counter("connections_refused");
  final Counter publicationsDropped = counter("publications_dropped");

  ClusterMeters(MeterRegistry registry) {
    super(registry, "phial_cluster_");
  }

  void operation(String operation, boolean ok) {
    counter("operations", "operation", operation, "ok", String.valueOf(ok)).increment();
  }

  /** Counts a rejected bus frame. */
  void frameDropped(Kind reason) {
    counter("frames_dropped", "reason", tag(reason)).increment();
  }
}
