package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sessions whose clients are told with their next ack to register again: their owner does not know
 * them, or they end soon. Bounded in count and time; beyond the count a session is simply not
 * remembered, and its client hears of it a beat later or by its own time-out. Thread-safe.
 */
final class PendingReregistrations {
  /** The meter of entries that a table had no room for. */
  static final String FULL = "phial_table_full";

  private static final int SESSIONS_MAX = 1 << 16;

  /** The next ack may be as far away as the longest interval. */
  private static final long KEEP_NANOS = 25 * 3_600_000_000_000L;

  /** Who was told has another session soon. A client that did not hear it beats again. */
  private static final long KEEP_TOLD_NANOS = 30_000_000_000L;

  private final ConcurrentHashMap<Integer, Long> until = new ConcurrentHashMap<>();
  private final LongAdder full = new LongAdder();

  /** Tells the meters how many found no room. */
  void meter(MeterRegistry meters) {
    FunctionCounter.builder(FULL, full, LongAdder::sum)
        .tag("table", "pending_reregistrations")
        .register(meters);
  }

  void add(int session, long nowNanos) {
    if (until.size() < SESSIONS_MAX) {
      until.putIfAbsent(session, nowNanos + KEEP_NANOS);
    } else {
      full.increment();
    }
  }

  void remove(int session) {
    until.remove(session);
  }

  boolean contains(int session) {
    return !until.isEmpty() && until.containsKey(session);
  }

  /** True when the ack that leaves now has to tell the client to register again. */
  boolean tell(int session) {
    if (!contains(session)) {
      return false;
    }
    until.replace(session, System.nanoTime() + KEEP_TOLD_NANOS);
    return true;
  }

  /** Forgets what is old. */
  void sweep(long nowNanos) {
    until.values().removeIf(end -> nowNanos - end > 0);
  }
}
