package io.phial.node.api;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.sockets.ConnectionLimit;
import io.vertx.core.http.HttpConnection;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of one HTTP port. Thread-safe. */
final class HttpMeters {
  private final MeterRegistry registry;
  private final String prefix;
  private final AtomicInteger connections = new AtomicInteger();
  private final Counter invalid;
  private final Counter refused;

  /**
   * Registers the counters.
   *
   * @param prefix the metric name prefix
   */
  HttpMeters(MeterRegistry registry, String prefix) {
    this.registry = registry;
    this.prefix = prefix;
    this.invalid = Counter.builder(prefix + ".invalid").register(registry);
    this.refused = Counter.builder(prefix + ".connections.refused").register(registry);
    Gauge.builder(prefix + ".connections", connections, AtomicInteger::get).register(registry);
  }

  /** Counts a new connection and evicts another one if the limit is exceeded. */
  void connected(HttpConnection connection, ConnectionLimit room) {
    connections.incrementAndGet();
    connection.closeHandler(
        nothing -> {
          connections.decrementAndGet();
          room.closed(connection);
        });
    if (room.opened(connection)) {
      refused.increment();
    }
  }

  /** Returns the counter of connections that were closed to make room. */
  Counter evicted() {
    return refused;
  }

  /** Returns the counter of pauses for callers that send too fast. Both ports share it. */
  Counter throttled() {
    return IngressCounters.throttled(registry, "http");
  }

  /** Counts a request for a known route. */
  void asked(String route) {
    Counter.builder(prefix + ".requests").tag("route", route).register(registry).increment();
  }

  /** Counts a response by status code. */
  void answered(int status) {
    Counter.builder(prefix + ".answers")
        .tag("status", Integer.toString(status))
        .register(registry)
        .increment();
  }

  /** Counts input that is not a valid request. */
  void broken() {
    invalid.increment();
  }
}
