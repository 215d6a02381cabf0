package io.phial.core.shard;

import io.phial.common.FairShares;
import io.phial.common.Nanos;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.blind.ProlongedBlindness.Overdue;
import io.phial.protocol.ClientIds;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The few clients of each tenant that one cause has postponed last. All clients may be postponed at
 * once, so a shard cannot search them every second.
 */
final class OverdueClients {
  private final Map<String, Long> sinceNanos = new LinkedHashMap<>();
  private final FairShares<String> shares = new FairShares<>();

  void add(String id, long nowNanos) {
    sinceNanos.put(id, nowNanos);
    shares.add(id, ClientIds.tenant(id));
    if (shares.size() > ProlongedBlindness.NAMED_MAX) {
      sinceNanos.remove(shares.evict());
    }
  }

  /** Forgets those that are no longer overdue, and returns the rest. */
  Stream<Overdue> retain(Predicate<String> isOverdue, long nowNanos) {
    sinceNanos.keySet().stream().filter(isOverdue.negate()).forEach(shares::remove);
    sinceNanos.keySet().removeIf(id -> !shares.contains(id));
    return sinceNanos.entrySet().stream()
        .map(it -> new Overdue(it.getKey(), (nowNanos - it.getValue()) / Nanos.MILLI));
  }
}
