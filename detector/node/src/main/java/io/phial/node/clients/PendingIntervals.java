package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.IntervalCode;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * What the next acknowledgement to a datagram client says about its interval: put by the owner of
 * its slot, taken once. Bounded in count and time; what finds no room or gets lost is put again
 * after the client's next beat. Thread-safe.
 *
 * <p>A client can go to another node before it comes for this, be told other intervals there and
 * come back. An old interval would then be kept by the client alone, while the owner expects it by
 * the newest: so what is told holds for the next few beats only.
 */
public final class PendingIntervals {
  private static final int SESSIONS_MAX = 1 << 16;
  private static final int BEATS_MAX = 4;
  private static final int SEQUENCE_MASK = 0xFFFF;
  private static final long MILLI = 1_000_000L;
  // A client is answered when it beats next: up to the interval that it still keeps.
  private static final long KEEP_NANOS = 2 * IntervalCode.MILLIS_MAX * MILLI;

  private record Told(int sequence, int millis, long atNanos) {}

  private final ConcurrentHashMap<Integer, Told> waiting = new ConcurrentHashMap<>();
  private final LongAdder full = new LongAdder();

  /** Tells the meters how many found no room. */
  void meter(MeterRegistry meters) {
    FunctionCounter.builder(PendingReregistrations.FULL, full, LongAdder::sum)
        .tag("table", "pending_intervals")
        .register(meters);
  }

  /** Nobody is told anything yet. */
  public PendingIntervals() {}

  /** Puts what the owner said of the beat with this counter. */
  public void put(int session, int sequence, int millis, long nowNanos) {
    if (waiting.size() < SESSIONS_MAX) {
      waiting.put(session, new Told(sequence, millis, nowNanos));
    } else {
      full.increment();
    }
  }

  /** What to say to the beat with this counter: milliseconds, or 0 for nothing. */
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

  /** Its client has registered anew, and was told an interval with that. */
  public void remove(int session) {
    waiting.remove(session);
  }

  /** Forgets what nobody came for. */
  public void sweep(long nowNanos) {
    waiting.values().removeIf(told -> nowNanos - told.atNanos() > KEEP_NANOS);
  }
}
