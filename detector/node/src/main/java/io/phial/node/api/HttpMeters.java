package io.phial.node.api;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.metrics.Counters;
import io.phial.node.sockets.ConnectionLimit;
import io.vertx.core.http.HttpConnection;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of one HTTP port. Thread-safe. */
final class HttpMeters extends Counters {
  private final AtomicInteger connections = new AtomicInteger();
  final Counter invalid = counter(".invalid");

  /** Connections that were closed to make room, or for their backlog. */
  final Counter refused = counter(".connections.refused");

  /**
   * Registers the counters.
   *
   * @param prefix the metric name prefix
   */
  HttpMeters(MeterRegistry registry, String prefix) {
    super(registry, prefix);
    gauge(".connections", connections::get);
  }

  /** Counts a new connection and evicts another one if the limit is exceeded. */
  void connected(HttpConnection connection, ConnectionLimit room) {
    connections.incrementAndGet();
    connection.closeHandler(nothing -> {
      connections.decrementAndGet();
      room.closed(connection);
    });
    if (room.opened(connection)) {
      refused.increment();
    }
  }

  /** Returns the counter of pauses for callers that send too fast. Both ports share it. */
  Counter throttled() {
    return IngressCounters.throttled(registry, "http");
  }

  /** Counts a request for a known route. */
  void asked(String route) {
    counter(".requests", "route", route).increment();
  }

  /** Counts a response by status code. */
  void answered(int status) {
    counter(".answers", "status", Integer.toString(status)).increment();
  }
}
