package io.phial.node.routing;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.Nanos;
import io.phial.protocol.ClientIds;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sessions whose next ack asks the client to register again, because they are unknown to their
 * owner or expire soon. Size and age are bounded. Thread-safe.
 *
 * <p>Sessions that do not fit overwrite each other in an overflow array, so a caller who fills the
 * table once locks nobody out. The table itself evicts nothing: if a million sessions are unknown
 * together, none would stay until its next beat.
 */
final class PendingReregistrations {
  /** Name of the metric that counts table overflows. */
  static final String FULL = "phial_table_full";

  private static final int INDEX_BITS = 16;
  private static final int SESSIONS_MAX = 1 << INDEX_BITS;

  /** The next ack may be as far away as the longest interval. */
  private static final long KEEP_NANOS = ClientIds.INTERVAL_MILLIS_MAX * Nanos.MILLI + Nanos.HOUR;

  /** A notified client soon has a new session. One that missed the ack beats again. */
  private static final long KEEP_TOLD_NANOS = 30_000_000_000L;

  private final ConcurrentHashMap<Integer, Long> until = new ConcurrentHashMap<>();
  private volatile @Nullable AtomicIntegerArray overflow;
  private final int multiplier = ThreadLocalRandom.current().nextInt() | 1;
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
    } else if (!until.containsKey(session)) {
      full.increment();
      // An entry that is lost in a race comes back with the client's next beat.
      AtomicIntegerArray sessions = overflow;
      if (sessions == null) {
        sessions = new AtomicIntegerArray(SESSIONS_MAX);
        overflow = sessions;
      }
      sessions.set(index(session), session);
    }
  }

  private int index(int session) {
    return (session * multiplier) >>> (Integer.SIZE - INDEX_BITS);
  }

  private boolean takeFromOverflow(int session) {
    AtomicIntegerArray sessions = overflow;
    int at = index(session);
    return sessions != null
        && sessions.get(at) == session
        && sessions.compareAndSet(at, session, 0);
  }

  void remove(int session) {
    until.remove(session);
    takeFromOverflow(session);
  }

  boolean contains(int session) {
    return !until.isEmpty() && until.containsKey(session);
  }

  /** Whether the current ack must ask the client to register again. */
  boolean tell(int session, LongSupplier clock) {
    if (!contains(session)) {
      return takeFromOverflow(session);
    }
    until.replace(session, clock.getAsLong() + KEEP_TOLD_NANOS);
    return true;
  }

  /** Removes expired entries. */
  void sweep(long nowNanos) {
    until.values().removeIf(end -> nowNanos - end > 0);
    if (until.size() < SESSIONS_MAX / 2) {
      overflow = null;
    }
  }
}
