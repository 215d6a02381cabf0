package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Tracks connecting clients that this node asked to retry later. The node that judges such a client
 * checks here before it publishes a verdict. A full table evicts the oldest entry, and that client
 * is judged by its silence. Thread-safe.
 */
final class RetryLaterClients {
  private record Wait(long sinceNanos, long untilNanos) {}

  private final int clientsMax;
  private final Map<String, Wait> clients = new LinkedHashMap<>();
  private final LongAdder full = new LongAdder();

  RetryLaterClients(int clientsMax) {
    this.clientsMax = clientsMax;
  }

  /** Registers the counter for entries evicted before their retry time. */
  void meter(MeterRegistry meters) {
    FunctionCounter.builder(PendingReregistrations.FULL, full, LongAdder::sum)
        .tag("table", "retry_later_clients")
        .register(meters);
  }

  synchronized void put(String id, int waitMillis, long nowNanos) {
    clients.remove(id);
    if (clients.size() >= clientsMax) {
      Iterator<Wait> first = clients.values().iterator();
      if (first.next().untilNanos - nowNanos > 0) {
        full.increment();
      }
      first.remove();
    }
    clients.put(id, new Wait(nowNanos, nowNanos + waitMillis * 1_000_000L));
  }

  synchronized ClientLocationReply of(String id, long nowNanos) {
    @Nullable Wait wait = clients.get(id);
    if (wait == null || wait.untilNanos - nowNanos <= 0) {
      return ClientLocationReply.UNKNOWN;
    }
    return new ClientLocationReply(
        false,
        (int) ((nowNanos - wait.sinceNanos) / 1_000_000),
        (int) ((wait.untilNanos - nowNanos) / 1_000_000) + 1);
  }

  /** Removes expired entries. Call periodically. */
  synchronized void sweep(long nowNanos) {
    clients.values().removeIf(wait -> wait.untilNanos - nowNanos <= 0);
  }
}
