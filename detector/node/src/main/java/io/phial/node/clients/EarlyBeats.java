package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.SessionAllocator;
import io.phial.core.registry.Shard;
import io.phial.core.wire.SessionMasterSecret;
import java.util.HashMap;
import java.util.Map;

/**
 * Buffers beats whose records are still loading after a takeover, so that they count as soon as the
 * client is loaded. When the buffer is full, the overflow is counted and the client is judged from
 * its next beat. Confined to its shard's thread.
 */
final class EarlyBeats {
  private static final int SESSIONS_MAX = 1 << 17;

  private record Beat(int sequence, long ticket, SessionMasterSecret secret) {}

  private final Map<Integer, Beat> beats = new HashMap<>();
  private final Counter full;

  EarlyBeats(MeterRegistry meters) {
    this.full = meters.counter(PendingReregistrations.FULL, "table", "early_beats");
  }

  void put(int session, int sequence, long ticket, SessionMasterSecret secret) {
    if (beats.size() < SESSIONS_MAX || beats.containsKey(session)) {
      beats.put(session, new Beat(sequence, ticket, secret));
    } else {
      full.increment();
    }
  }

  /** Removes and returns a session's latest sequence number, or -1 if its client sent none. */
  int take(Shard shard, int session) {
    Beat beat = beats.remove(session);
    return beat == null || SessionAllocator.isForeign(shard, session, beat.ticket(), beat.secret())
        ? -1
        : beat.sequence();
  }

  void clear() {
    beats.clear();
  }
}
