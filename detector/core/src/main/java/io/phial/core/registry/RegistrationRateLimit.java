package io.phial.core.registry;

import static io.phial.core.Nanos.MILLI;
import static io.phial.core.Nanos.SECOND;

import io.phial.core.wire.ClientIds;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits registrations per second, overall and per tenant. The tenant is the part of an id before
 * the first {@code /}; all ids without one share a tenant. Rejected clients get staggered retry
 * delays, which spreads out a burst.
 *
 * <p>A tenant may use any capacity that others leave, except for a reserve of one part in {@value
 * #SHARES}. The reserve is for tenants that used less than that amount in the last second, so one
 * tenant's burst cannot lock out the others. Not thread-safe.
 */
public final class RegistrationRateLimit {
  /** Other tenants can still register while fewer than this many flood the node. */
  private static final int SHARES = 10;

  private final Bucket all;
  // Only schedules retries, so that light tenants do not wait behind a burst.
  private final Bucket shorterRow;
  private final int share;
  private final Limits limits;
  private final Map<String, Tenant> tenants = new LinkedHashMap<>(16, 0.75f, true);
  private long tenantsForgotten;

  /**
   * The limits, each at least 1.
   *
   * @param perSecondMax registrations per second
   * @param tenantPerSecondMax registrations per second for one tenant
   * @param tenantsMax number of tenants tracked; the least recently seen is evicted
   * @param retryMillisMax maximum retry delay
   */
  public record Limits(
      int perSecondMax, int tenantPerSecondMax, int tenantsMax, int retryMillisMax) {}

  /** Creates a limiter with full buckets. */
  public RegistrationRateLimit(Limits limits, long nowNanos) {
    this.limits = limits;
    this.all = new Bucket(limits.perSecondMax(), nowNanos);
    this.shorterRow = new Bucket(limits.perSecondMax(), nowNanos);
    this.share = limits.perSecondMax() / SHARES;
  }

  /**
   * One tenant's usage.
   *
   * @param all usage of its own limit
   * @param share usage of the reserve
   */
  private record Tenant(Bucket all, Bucket share) {}

  /**
   * Requests a permit for one registration.
   *
   * @return 0 if admitted, otherwise the retry delay in milliseconds
   */
  public int retryAfterMillis(String id, long nowNanos) {
    Tenant tenant = tenant(id, nowNanos);
    if (!tenant.all.hasRoom(nowNanos, 0)) {
      return tenant.all.comeBackMillis(nowNanos);
    }
    boolean modest = tenant.share.hasRoom(nowNanos, 0);
    if (!all.hasRoom(nowNanos, modest ? 0 : share)) {
      return (modest ? shorterRow : all).comeBackMillis(nowNanos);
    }
    if (modest) {
      tenant.share.take();
    }
    tenant.all.take();
    all.take();
    return 0;
  }

  private Tenant tenant(String id, long nowNanos) {
    String name = ClientIds.tenant(id);
    Tenant known = tenants.get(name);
    if (known != null) {
      return known;
    }
    if (tenants.size() >= limits.tenantsMax()) {
      Iterator<Tenant> oldest = tenants.values().iterator();
      // Evicting a tenant whose bucket is full loses nothing.
      tenantsForgotten += oldest.next().all.isFull(nowNanos) ? 0 : 1;
      oldest.remove();
    }
    Tenant made =
        new Tenant(
            new Bucket(limits.tenantPerSecondMax(), nowNanos),
            new Bucket(Math.max(1, share), nowNanos));
    tenants.put(name, made);
    return made;
  }

  /** Returns how many tenants were evicted before their bucket refilled, resetting their limit. */
  public long tenantsForgotten() {
    return tenantsForgotten;
  }

  /** A token bucket that holds one second's worth of permits. */
  private final class Bucket {
    private final long gapNanos;
    private final int perSecondMax;
    // The time up to which permits are spent, never more than a second behind the clock.
    private long spentNanos;
    // The retry time given to the last rejected client.
    private long promisedNanos;

    Bucket(int perSecondMax, long nowNanos) {
      this.perSecondMax = perSecondMax;
      this.gapNanos = SECOND / perSecondMax;
      this.spentNanos = nowNanos - gapNanos * perSecondMax;
      this.promisedNanos = nowNanos;
    }

    /** True if a permit is available beyond the {@code kept} reserved ones. */
    boolean hasRoom(long nowNanos, int kept) {
      if (nowNanos - spentNanos > SECOND) {
        spentNanos = nowNanos - gapNanos * perSecondMax;
      }
      return nowNanos - spentNanos >= gapNanos * (kept + 1);
    }

    boolean isFull(long nowNanos) {
      return hasRoom(nowNanos, perSecondMax - 1);
    }

    void take() {
      spentNanos += gapNanos;
    }

    int comeBackMillis(long nowNanos) {
      long from = promisedNanos - nowNanos > 0 ? promisedNanos : nowNanos;
      long wait = from + gapNanos - nowNanos;
      if (wait > limits.retryMillisMax() * MILLI) {
        // The retry schedule is full. With the maximum delay, all further clients would retry
        // together. Wrap around to spread them out, even though some will be rejected again.
        wait = gapNanos;
      }
      promisedNanos = nowNanos + wait;
      return (int) Math.min(limits.retryMillisMax(), wait / MILLI + 1);
    }
  }
}
