package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.Map;

/**
 * Beats of sessions whose records are still being loaded after a takeover: they count as soon as
 * their client is here, not an interval later. Bounded; beyond the bound a client is judged from
 * its next beat, and counted. Belongs to its shard's thread.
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

  /** Takes the newest beat of a session away; -1 when there was none. */
  int take(int session) {
    Integer sequence = sequences.remove(session);
    return sequence == null ? -1 : sequence;
  }

  void clear() {
    sequences.clear();
  }
}
