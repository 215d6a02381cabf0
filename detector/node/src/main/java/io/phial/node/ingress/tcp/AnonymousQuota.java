package io.phial.node.ingress.tcp;

import io.phial.core.TokenBucket;
import io.phial.node.ingress.Denial;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits anonymous clients under access control, per address and in total. It limits their number,
 * and how often they become ALIVE. Each time leads to at most three events, so they cannot flush
 * the event log. Not thread-safe.
 *
 * @param <T> identifies a client
 */
final class AnonymousQuota<T> {
  static final int PER_SOURCE_MAX = 64;
  private static final int TOTAL_MAX = 512;
  // A used-up allowance is whole again after this time.
  private static final double REFILL_SECONDS = 1_800;
  private static final int RETRY_MILLIS = 30_000;

  private final Share total;
  private final Map<String, Share> bySource = new HashMap<>();
  private final Map<T, Share> clients = new HashMap<>();

  private static final class Share {
    final int max;
    final TokenBucket arrivals;
    int open;

    Share(int max) {
      this.max = max;
      this.arrivals = new TokenBucket(max, max / REFILL_SECONDS);
    }

    boolean allows(int more, long nowNanos) {
      return open + more <= max && arrivals.left(nowNanos) >= 1;
    }

    void take(int more) {
      open += more;
      arrivals.spend(1);
    }
  }

  AnonymousQuota(int connectionsMax) {
    this.total = new Share(Math.min(TOTAL_MAX, connectionsMax));
  }

  /** Counts a registration or a recovery. Returns null if it is within the quota. */
  @Nullable Denial charge(T client, String source, long nowNanos) {
    int more = clients.containsKey(client) ? 0 : 1;
    if (!total.allows(more, nowNanos)) {
      return usedUp("node");
    }
    Share own = bySource.computeIfAbsent(source, key -> new Share(PER_SOURCE_MAX));
    if (!own.allows(more, nowNanos)) {
      return usedUp("address");
    }
    total.take(more);
    own.take(more);
    clients.put(client, own);
    // The total allowance bounds both this table and how often it is searched.
    bySource.values().removeIf(one -> one.open == 0 && one.arrivals.left(nowNanos) >= one.max);
    return null;
  }

  /** Frees the place of a client that has closed or named itself. */
  void release(T client) {
    Share own = clients.remove(client);
    if (own != null) {
      own.open--;
      total.open--;
    }
  }

  private static Denial usedUp(String owner) {
    return new Denial(
        Denial.Kind.BUSY, "anonymous quota of this " + owner + " is used up", RETRY_MILLIS);
  }
}
