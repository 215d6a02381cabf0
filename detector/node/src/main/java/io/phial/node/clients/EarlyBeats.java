package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;

/**
 * Buffers beats whose records are still loading after a takeover, so that they count as soon as the
 * client is loaded. When the buffer is full, the overflow is counted and the client is judged from
 * its next beat. Confined to its shard's thread.
 */
final class EarlyBeats {
  private static final int SESSIONS_MAX = 1 << 17;

  private final Map<Integer, Integer> sequences = new HashMap<>();
  private final Counter full;

  EarlyBeats(MeterRegistry meters) {
    this.full = meters.counter(PendingReregistrations.FULL, "table", "early_beats");
  }

  void put(int session, int sequence) {
    if (sequences.size() < SESSIONS_MAX || sequences.containsKey(session)) {
      sequences.put(session, sequence);
    } else {
      full.increment();
    }
  }

  /** Removes and returns a session's latest sequence number, or -1 if there is none. */
  int take(int session) {
    Integer sequence = sequences.remove(session);
    return sequence == null ? -1 : sequence;
  }

  void clear() {
    sequences.clear();
  }
}
