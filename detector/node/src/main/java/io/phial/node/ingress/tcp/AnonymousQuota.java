package io.phial.node.ingress.tcp;

import io.phial.common.FairShares;
import io.phial.common.TokenBucket;
import io.phial.node.ingress.Denial;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Limits anonymous clients under access control, per address and in total. It limits their number,
 * and how often they become ALIVE. Each time leads to at most three events, so they cannot flush
 * the history. Not thread-safe.
 *
 * @param <T> identifies a client
 */
final class AnonymousQuota<T> {
  static final int PER_SOURCE_MAX = 64;
  private static final int TOTAL_MAX = 512;
  // A used-up allowance is whole again after this time.
  private static final double REFILL_SECONDS = 1_800;
  private static final int RETRY_MILLIS = 30_000;

  private final int totalMax;
  private final TokenBucket arrivals;
  private final Function<String, TokenBucket> arrivalsBySource =
      TokenBucket.perKey(8 * TOTAL_MAX, PER_SOURCE_MAX, PER_SOURCE_MAX / REFILL_SECONDS);
  private final FairShares<T> clients = new FairShares<>();

  AnonymousQuota(int connectionsMax) {
    this.totalMax = Math.min(TOTAL_MAX, connectionsMax);
    this.arrivals = new TokenBucket(totalMax, totalMax / REFILL_SECONDS);
  }

  /** Counts a registration or a recovery. Returns null if it is within the quota. */
  @Nullable Denial charge(T client, String source, long nowNanos) {
    int more = clients.contains(client) ? 0 : 1;
    if (clients.size() + more > totalMax || arrivals.left(nowNanos) < 1) {
      return usedUp("node");
    }
    if (clients.placesOf(source) + more > PER_SOURCE_MAX
        || !arrivalsBySource.apply(source).tryTake(nowNanos)) {
      return usedUp("address");
    }
    arrivals.spend(1);
    clients.add(client, source);
    return null;
  }

  /** Frees the place of a client that has closed or named itself. */
  void release(T client) {
    clients.remove(client);
  }

  private static Denial usedUp(String owner) {
    return new Denial(
        Denial.Kind.BUSY, "anonymous quota of this " + owner + " is used up", RETRY_MILLIS);
  }
}
