package io.phial.node.ingress;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Shares one protocol's connection limit among token subjects and tenants. As with ids, a holder
 * gets more only while it holds less than a multiple of the free room. Not thread-safe.
 */
final class ConnectionQuotas {
  private static final int SUBJECT_MULTIPLE = 4;
  private static final int TENANT_MULTIPLE = 8;
  private static final int RETRY_MILLIS = 5_000;

  private final Map<String, Integer> bySubject = new HashMap<>();
  private final Map<String, Integer> byTenant = new HashMap<>();
  private int free;

  ConnectionQuotas(int connectionsMax) {
    this.free = connectionsMax;
  }

  /**
   * Counts a connection, or returns why not. An empty subject or tenant has no quota.
   *
   * @param weight how many plain connections it counts as
   * @param freeFiles how many more connections the process has files for
   */
  @Nullable Denial take(String subject, String tenant, int weight, long freeFiles) {
    if (free < weight) {
      return usedUp("node");
    }
    long room = Math.min(free, Math.max(1, Math.min(free, freeFiles)) * weight);
    if (bySubject.getOrDefault(subject, 0) >= SUBJECT_MULTIPLE * room) {
      return usedUp("subject");
    }
    if (byTenant.getOrDefault(tenant, 0) >= TENANT_MULTIPLE * room) {
      return usedUp("tenant");
    }
    count(subject, tenant, weight);
    return null;
  }

  void release(String subject, String tenant, int weight) {
    count(subject, tenant, -weight);
  }

  private void count(String subject, String tenant, int change) {
    free -= change;
    add(bySubject, subject, change);
    add(byTenant, tenant, change);
  }

  private static void add(Map<String, Integer> held, String holder, int change) {
    if (!holder.isEmpty()) {
      held.merge(holder, change, Integer::sum);
      held.remove(holder, 0);
    }
  }

  private static Denial usedUp(String holder) {
    return new Denial(
        Denial.Kind.BUSY, "connection quota of this " + holder + " is used up", RETRY_MILLIS);
  }
}
