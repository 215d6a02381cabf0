package io.phial.common;

import java.util.Map;
import java.util.function.Function;

/** A token bucket that starts full and may be overdrawn. Not thread-safe. */
public final class TokenBucket {
  private final double burst;
  private final double perSecond;
  private double left;
  private long filledNanos;
  private boolean wasFilled;

  /** Creates a bucket that holds {@code burst} tokens and regains {@code perSecond}. */
  public TokenBucket(double burst, double perSecond) {
    this.burst = burst;
    this.perSecond = perSecond;
    this.left = burst;
  }

  /**
   * Returns a function that gives each key its own bucket. Not thread-safe.
   *
   * @param keysMax beyond this, the least recently used key gets a full bucket next time
   */
  public static Function<String, TokenBucket> perKey(int keysMax, double burst, double perSecond) {
    Map<String, TokenBucket> buckets = new LruMap<>(keysMax);
    return key -> buckets.computeIfAbsent(key, first -> new TokenBucket(burst, perSecond));
  }

  /** Returns the balance, which is negative while the bucket is overdrawn. */
  public double left(long nowNanos) {
    long passedNanos = wasFilled ? Math.max(0, nowNanos - filledNanos) : 0;
    left = Math.min(burst, left + passedNanos * perSecond / Nanos.SECOND);
    // Threads that share a bucket under a lock may bring their times out of order.
    filledNanos = wasFilled ? filledNanos + passedNanos : nowNanos;
    wasFilled = true;
    return left;
  }

  /** Takes one token, or returns false if there is none. */
  public boolean tryTake(long nowNanos) {
    boolean hasOne = left(nowNanos) >= 1;
    spend(hasOne ? 1 : 0);
    return hasOne;
  }

  /** Lowers the balance. A negative amount is a refund. */
  public void spend(double amount) {
    left -= amount;
  }
}
