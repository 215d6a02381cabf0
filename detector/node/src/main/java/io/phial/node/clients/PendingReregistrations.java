package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sessions whose next ack asks the client to register again, because they are unknown to their
 * owner or expire soon. Size and age are bounded. If the table is full, the client finds out a beat
 * later or through its own timeout. Thread-safe.
 */
final class PendingReregistrations {
  /** Name of the metric that counts table overflows. */
  static final String FULL = "phial_table_full";

  private static final int SESSIONS_MAX = 1 << 16;

  /** The next ack may be as far away as the longest interval. */
  private static final long KEEP_NANOS = 25 * 3_600_000_000_000L;

  /** A notified client soon has a new session. One that missed the ack beats again. */
  private static final long KEEP_TOLD_NANOS = 30_000_000_000L;

  private final ConcurrentHashMap<Integer, Long> until = new ConcurrentHashMap<>();
  private final LongAdder full = new LongAdder();

  /** Registers the overflow counter. */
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

  /** Whether the current ack must ask the client to register again. */
  boolean tell(int session) {
    if (!contains(session)) {
      return false;
    }
    until.replace(session, System.nanoTime() + KEEP_TOLD_NANOS);
    return true;
  }

  /** Removes expired entries. */
  void sweep(long nowNanos) {
    until.values().removeIf(end -> nowNanos - end > 0);
  }
}
