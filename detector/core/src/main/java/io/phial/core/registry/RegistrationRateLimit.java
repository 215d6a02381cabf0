package io.phial.core.registry;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * How many clients may register in a second: all together, and of one tenant. A tenant is what
 * stands before the first {@code /} of an id; ids without one are a tenant of their own. Whoever is
 * one too many is told when to come back, each a little later than the one before, so that a crowd
 * that came together comes back in a row.
 *
 * <p>A tenant may use whatever the others leave. But the last part of the room, one in {@value
 * #SHARES}, is for those that have taken less than as much within the last second: so a storm of
 * one tenant does not keep the others out. Pure and not thread-safe.
 */
public final class RegistrationRateLimit {
  /** So many tenants can have storms at a time, less one, and others still get in. */
  private static final int SHARES = 10;

  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  private final Bucket all;
  // Only its row is used: who has taken little does not wait behind a storm.
  private final Bucket shorterRow;
  private final int share;
  private final Limits limits;
  private final Map<String, Tenant> tenants = new LinkedHashMap<>(16, 0.75f, true);
  private long tenantsForgotten;

  /**
   * What is admitted; each is 1 or more.
   *
   * @param perSecondMax registrations in a second
   * @param tenantPerSecondMax those of one tenant
   * @param tenantsMax tenants that are told apart; the one that was seen longest ago makes room
   * @param retryMillisMax nobody is sent away for longer
   */
  public record Limits(
      int perSecondMax, int tenantPerSecondMax, int tenantsMax, int retryMillisMax) {}

  /** Begins with full buckets. */
  public RegistrationRateLimit(Limits limits, long nowNanos) {
    this.limits = limits;
    this.all = new Bucket(limits.perSecondMax(), nowNanos);
    this.shorterRow = new Bucket(limits.perSecondMax(), nowNanos);
    this.share = limits.perSecondMax() / SHARES;
  }

  /**
   * What one tenant has taken.
   *
   * @param all of its limit
   * @param share of what is kept for everybody
   */
  private record Tenant(Bucket all, Bucket share) {}

  /**
   * Asks for one registration.
   *
   * @return 0 when it is admitted, else when to try again, in milliseconds from now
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
    String name = id.substring(0, Math.max(0, id.indexOf('/')));
    Tenant known = tenants.get(name);
    if (known != null) {
      return known;
    }
    if (tenants.size() >= limits.tenantsMax()) {
      Iterator<Tenant> oldest = tenants.values().iterator();
      // One that has been quiet for a second would begin anew in any case.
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

  /** Tenants forgotten before their second was over: what they had taken counts for nothing. */
  public long tenantsForgotten() {
    return tenantsForgotten;
  }

  /** So many per second, with bursts of as many. */
  private final class Bucket {
    private final long gapNanos;
    private final int perSecondMax;
    // The time up to which permits are spent, never more than a second behind the clock.
    private long spentNanos;
    // When the last one that found no room was told to come back.
    private long promisedNanos;

    Bucket(int perSecondMax, long nowNanos) {
      this.perSecondMax = perSecondMax;
      this.gapNanos = SECOND / perSecondMax;
      this.spentNanos = nowNanos - gapNanos * perSecondMax;
      this.promisedNanos = nowNanos;
    }

    /** True when there is room for one more beside this many. */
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
        // The row is full. Told the longest wait, all the others would come back at one moment; in
        // another row beside this one they come spread, and some of them in vain.
        wait = gapNanos;
      }
      promisedNanos = nowNanos + wait;
      return (int) Math.min(limits.retryMillisMax(), wait / MILLI + 1);
    }
  }
}
