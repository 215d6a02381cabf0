package io.phial.core.limits;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.common.TokenBucket;
import io.phial.protocol.ClientIds;
import java.util.function.Function;

/**
 * Limits how often something happens for the clients of all tenants together. Rejected clients get
 * staggered retry delays, which spreads out a burst. Thread-safe.
 *
 * <p>A tenant may use any capacity that others leave, except for a reserve of one part in {@value
 * #SHARES}. The reserve is for tenants that used less than that amount in the last period, so one
 * tenant's burst cannot lock out the others.
 */
public final class TenantRateLimit {
  static final int RETRY_MILLIS_MAX = 60_000;

  /** Other tenants still get permits while fewer than this many flood the node. */
  private static final int SHARES = 10;

  private final TokenBucket all;
  private final Function<String, TokenBucket> reserveOfTenant;
  private final int reserve;
  private final long gapNanos;

  /** The retry times last given to a heavy and to a light tenant, which must not wait behind it. */
  private final long[] promisedNanos;

  /**
   * Creates a limit with the permits of one period in stock. All numbers must be 1 or more.
   *
   * @param tenantsMax beyond this, the tenant that was seen least recently counts as light again
   */
  public TenantRateLimit(int permits, long periodNanos, int tenantsMax, long nowNanos) {
    double perSecond = (double) permits * Nanos.SECOND / periodNanos;
    all = new TokenBucket(permits, perSecond);
    reserve = permits / SHARES;
    reserveOfTenant = TokenBucket.perKey(tenantsMax, Math.max(1, reserve), perSecond / SHARES);
    gapNanos = periodNanos / permits;
    promisedNanos = new long[] {nowNanos, nowNanos};
  }

  /** Takes a permit for a client and returns 0, or returns after how long it should try again. */
  public synchronized int retryAfterMillis(String id, long nowNanos) {
    TokenBucket own = reserveOfTenant.apply(ClientIds.tenant(id));
    boolean isLight = own.left(nowNanos) >= 1;
    if (all.left(nowNanos) >= 1 + (isLight ? 0 : reserve)) {
      own.spend(isLight ? 1 : 0);
      all.spend(1);
      return 0;
    }
    int queue = isLight ? 1 : 0;
    long waitNanos = Math.max(0, promisedNanos[queue] - nowNanos) + gapNanos;
    if (waitNanos > RETRY_MILLIS_MAX * MILLI) {
      // The retry schedule is full. With the maximum delay, all further clients would retry
      // together. Wrap around to spread them out, even though some will be rejected again.
      waitNanos = gapNanos;
    }
    promisedNanos[queue] = nowNanos + waitNanos;
    return (int) Math.min(RETRY_MILLIS_MAX, waitNanos / MILLI + 1);
  }
}
