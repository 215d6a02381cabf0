package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.FairShares;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.node.logging.RateLimitedLog;
import io.phial.protocol.ClientIds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Detects two senders that use one client id. A restart or a reconnect replaces a sender once.
 * Duplicates conflict again and again. Only ids whose sender was replaced have an entry. Shard
 * thread only.
 */
public final class DuplicateIds {
  private static final int ENTRIES_MAX = 4096;
  private static final int CONFLICTS_TO_WARN = 4;

  /**
   * An entry expires this long after its last conflict, or after three intervals if that is later.
   */
  private static final long EXPIRY_NANOS = 60_000_000_000L;

  /** A source of beats. The address is empty and the incarnation is 0 if unknown. */
  record Sender(String address, long incarnation) {
    static final Sender UNKNOWN = new Sender("", 0);

    boolean isSame(Sender other) {
      return incarnation == other.incarnation
          && (incarnation != 0 || address.equals(other.address));
    }
  }

  private static final class Conflict {
    Sender previous = Sender.UNKNOWN;
    Sender latest = Sender.UNKNOWN;
    long conflicts;
    long expiresNanos;
    boolean warned;
  }

  private final Map<String, Conflict> conflictsById = new HashMap<>();
  private final FairShares<String> places = new FairShares<>();
  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger(DuplicateIds.class));
  private final Counter found;
  private final Counter evicted;

  DuplicateIds(MeterRegistry meters) {
    found = meters.counter("phial.duplicate.ids");
    evicted = meters.counter("phial.duplicate.ids.evicted");
  }

  /** Notes that a sender took the id from a connection that was still open, on any node. */
  void onReplaced(String id, Sender before, Sender after, long nowNanos) {
    if (before.address().isEmpty() || before.isSame(after)) {
      return;
    }
    Conflict conflict = open(id, 0, nowNanos);
    boolean returned = after.isSame(conflict.previous) || after.isSame(conflict.latest);
    conflict.previous = before;
    conflict.latest = after;
    // Without an incarnation, only the frequency tells a duplicate from a reconnect.
    if (returned || after.incarnation() == 0) {
      count(id, conflict, 0, nowNanos);
    }
  }

  /** Notes a beat on a connection that does not hold the id, while another one does. */
  void onIgnoredBeat(ClientSpec spec, Sender ignored, Sender holder, long nowNanos) {
    if (!ignored.address().equals(holder.address())) {
      Conflict conflict = open(spec.id(), spec.intervalNanos(), nowNanos);
      conflict.previous = ignored;
      conflict.latest = holder;
      count(spec.id(), conflict, spec.intervalNanos(), nowNanos);
    }
  }

  /** Notes a datagram registration or an HTTP beat. Call it before the shard handles that. */
  void onConnectionless(Shard shard, ClientSpec spec, String address, long nowNanos) {
    int row = shard.rowOf(spec.id());
    if (row == Shard.NONE || address.isEmpty()) {
      return;
    }
    ClientSpec known = shard.spec(row);
    boolean isNewest = spec.incarnation() != 0 && spec.incarnation() >= known.incarnation();
    Conflict conflict =
        isNewest ? find(spec.id(), nowNanos) : open(spec.id(), known.intervalNanos(), nowNanos);
    Sender sender = new Sender(address, spec.incarnation());
    if (conflict != null && !sender.isSame(conflict.latest)) {
      boolean returned = sender.isSame(conflict.previous);
      conflict.previous = conflict.latest;
      conflict.latest = sender;
      if (returned) {
        count(spec.id(), conflict, known.intervalNanos(), nowNanos);
      }
    }
  }

  /** Returns the addresses of both senders, or null if the id has no known duplicate. */
  public @Nullable List<String> addresses(String id, long nowNanos) {
    Conflict conflict = find(id, nowNanos);
    return conflict != null && conflict.warned
        ? List.of(conflict.previous.address(), conflict.latest.address())
        : null;
  }

  private void count(String id, Conflict conflict, long intervalNanos, long nowNanos) {
    long expiresNanos = expiry(intervalNanos, nowNanos);
    if (conflict.conflicts == 0 || expiresNanos - conflict.expiresNanos > 0) {
      conflict.expiresNanos = expiresNanos;
    }
    conflict.conflicts++;
    // Active conflicts are evicted last.
    places.add(id, ClientIds.tenant(id));
    if (conflict.conflicts >= CONFLICTS_TO_WARN
        && !conflict.warned
        && !conflict.previous.address().isEmpty()) {
      conflict.warned = true;
      found.increment();
      String both = conflict.previous.address() + " and " + conflict.latest.address();
      log.warn(
          id,
          "duplicate id \"" + id + "\" from " + both + "; give each client its own id",
          nowNanos);
    }
  }

  private static long expiry(long intervalNanos, long nowNanos) {
    return nowNanos + Math.max(EXPIRY_NANOS, 3 * intervalNanos);
  }

  private @Nullable Conflict find(String id, long nowNanos) {
    Conflict conflict = conflictsById.get(id);
    return conflict != null && conflict.expiresNanos - nowNanos > 0 ? conflict : null;
  }

  private Conflict open(String id, long intervalNanos, long nowNanos) {
    Conflict conflict = find(id, nowNanos);
    if (conflict == null) {
      conflict = new Conflict();

      conflict.expiresNanos = expiry(intervalNanos, nowNanos);
      conflictsById.put(id, conflict);
    }
    places.add(id, ClientIds.tenant(id));
    if (places.size() > ENTRIES_MAX) {
      evicted.increment(
          Objects.requireNonNull(conflictsById.remove(places.evict())).expiresNanos - nowNanos > 0
              ? 1
              : 0);
    }
    return conflict;
  }
}
