package io.phial.node.database;

import io.phial.protocol.ClientIds;
import java.util.Map;

/**
 * The watermarks of retention: Unix times in milliseconds before which history may have been
 * pruned. Immutable.
 *
 * @param allMillis for every tenant, or 0
 * @param byTenant for those that have lost more
 */
public record RetentionWatermarks(long allMillis, Map<String, Long> byTenant) {
  /** Nothing has been pruned. */
  public static final RetentionWatermarks ALWAYS = new RetentionWatermarks(0, Map.of());

  /** Copies the map. */
  public RetentionWatermarks {
    byTenant = Map.copyOf(byTenant);
  }

  /** Returns the time from which the history of some ids is whole, or 0. */
  public long millisOf(IdRanges ids) {
    return byTenant.entrySet().stream()
        .filter(it -> ids.ranges().stream().anyMatch(range -> mayHave(range, it.getKey())))
        .mapToLong(Map.Entry::getValue)
        .reduce(allMillis, Math::max);
  }

  private static boolean mayHave(IdRanges.Range range, String tenant) {
    String own = ClientIds.tenant(range.first());
    return own.equals(tenant)
        || (own.isEmpty() && !range.isOne() && tenant.startsWith(range.first()));
  }
}
