package io.phial.node.store;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.phial.core.wire.MalformedFrameException.Kind;
import java.util.Locale;
import java.util.function.Supplier;

/** Metrics of the store and the bus, all prefixed {@code phial_cluster_}. Thread-safe. */
final class ClusterMeters {
  private final MeterRegistry registry;
  final Counter recordsWritten;
  final Counter recordsDropped;
  final Counter recordsLeftOut;
  final Counter recordsMalformed;
  final Counter recordBatchesFailed;
  final Counter membersEvicted;
  final Counter rejoins;
  final Counter connectionsRefused;
  final Counter publicationsDropped;
  final Timer recordScan;

  ClusterMeters(MeterRegistry registry) {
    this.registry = registry;
    recordsWritten = counter("phial_cluster_records_written");
    recordsDropped = counter("phial_cluster_records_dropped");
    recordsLeftOut = counter("phial_cluster_records_left_out");
    recordsMalformed = counter("phial_cluster_records_malformed");
    recordBatchesFailed = counter("phial_cluster_record_batches_failed");
    membersEvicted = counter("phial_cluster_members_evicted");
    connectionsRefused = counter("phial_cluster_connections_refused");
    rejoins = counter("phial_cluster_rejoins");
    publicationsDropped = counter("phial_cluster_publications_dropped");
    recordScan = Timer.builder("phial_cluster_record_scan").register(registry);
  }

  /** Counts a completed operation. */
  void operation(String operation, boolean ok) {
    registry
        .counter("phial_cluster_operations", "operation", operation, "ok", String.valueOf(ok))
        .increment();
  }

  /** Counts a rejected bus frame. */
  void frameDropped(Kind reason) {
    registry
        .counter("phial_cluster_frames_dropped", "reason", reason.name().toLowerCase(Locale.ROOT))
        .increment();
  }

  void gauge(String name, Supplier<Number> value) {
    Gauge.builder(name, value).strongReference(true).register(registry);
  }

  private Counter counter(String name) {
    return Counter.builder(name).register(registry);
  }
}
