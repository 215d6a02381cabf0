package io.phial.core.health;

import io.phial.common.FairShares;
import io.phial.common.Nanos;
import io.phial.protocol.ClientIds;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the failure of a job until the alerts have seen it, because the next run may succeed before
 * they look. Shard thread only.
 */
public final class FailedRuns {
  private static final int ENTRIES_MAX = 512;
  private static final long UNSEEN_NANOS = 60 * Nanos.SECOND;

  /** The answer that carries a failure may be lost, so it is given again for this long. */
  private static final long SEEN_NANOS = 2 * Nanos.SECOND;

  /** A failure, with the job's payload at that time. */
  @SuppressWarnings("ArrayRecordComponent") // Nobody changes or compares a payload.
  public record Failure(String reason, byte[] payload, long untilNanos) {}

  private final Map<String, Failure> byId = new LinkedHashMap<>();

  FailedRuns() {}

  void add(String id, String reason, byte[] payload, long nowNanos) {
    byId.put(id, new Failure(reason, payload, nowNanos + UNSEEN_NANOS));
    if (byId.size() > ENTRIES_MAX) {
      byId.keySet()
          .retainAll(
              new HashSet<>(FairShares.keep(byId.keySet(), ClientIds::tenant, ENTRIES_MAX / 2)));
    }
  }

  void sweep(long nowNanos) {
    byId.values().removeIf(failure -> nowNanos - failure.untilNanos > 0);
  }

  Stream<String> ids() {
    return byId.keySet().stream();
  }

  /** Returns whether a job has failed recently. */
  public boolean contains(String id) {
    return byId.containsKey(id);
  }

  /** Returns a job's recent failure, which then counts as seen, or null. */
  public @Nullable Failure see(String id, long nowNanos) {
    Failure failure = byId.get(id);
    if (failure != null && failure.untilNanos - nowNanos > SEEN_NANOS) {
      byId.put(id, new Failure(failure.reason, failure.payload, nowNanos + SEEN_NANOS));
    }
    return failure;
  }
}
