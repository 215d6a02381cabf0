package io.phial.node.routing;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.protocol.IntervalCode;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * New intervals that wait for a datagram client's next ack. The slot's owner supplies them, and
 * each is delivered once. Size and age are bounded; a dropped or lost entry is added again after
 * the client's next beat. Thread-safe.
 *
 * <p>An entry is valid for only a few beats. A client can switch nodes, get a newer interval there
 * and return. A stale entry would then give it an interval that the owner does not expect.
 */
public final class PendingIntervalChanges {
  private static final int SESSIONS_MAX = 1 << 16;
  private static final int BEATS_MAX = 4;
  private static final int SEQUENCE_MASK = 0xFFFF;
  // Delivery waits for the next beat, which can be a full interval away.
  private static final long KEEP_NANOS = 2 * IntervalCode.MILLIS_MAX * MILLI;

  private record Told(int sequence, int millis, long atNanos) {}

  private final ConcurrentHashMap<Integer, Told> waiting = new ConcurrentHashMap<>();
  private final LongAdder full = new LongAdder();

  /** Registers the overflow counter. */
  void meter(MeterRegistry meters) {
    FunctionCounter.builder(PendingReregistrations.FULL, full, LongAdder::sum)
        .tag("table", "pending_intervals")
        .register(meters);
  }

  /** Creates an empty table. */
  public PendingIntervalChanges() {}

  /** Stores the interval that the owner chose for the beat with this sequence number. */
  public void put(int session, int sequence, int millis, long nowNanos) {
    if (waiting.size() < SESSIONS_MAX) {
      waiting.put(session, new Told(sequence, millis, nowNanos));
    } else {
      full.increment();
    }
  }

  /** Removes and returns the interval for this beat's ack, in milliseconds; 0 for none. */
  public int take(int session, int sequence) {
    if (waiting.isEmpty()) {
      return 0;
    }
    Told told = waiting.remove(session);
    if (told == null) {
      return 0;
    }
    int later = (sequence - told.sequence()) & SEQUENCE_MASK;
    return later <= BEATS_MAX ? told.millis() : 0;
  }

  /** Removes the entry of a client that registered again and got its interval that way. */
  public void remove(int session) {
    waiting.remove(session);
  }

  /** Removes expired entries. */
  public void sweep(long nowNanos) {
    waiting.values().removeIf(told -> nowNanos - told.atNanos() > KEEP_NANOS);
  }
}
