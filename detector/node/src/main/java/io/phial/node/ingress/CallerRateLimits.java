package io.phial.node.ingress;

import io.micrometer.core.instrument.Counter;
import io.phial.common.TokenBucket;
import java.util.function.Function;

/**
 * Limits the message rates of one protocol's trusted connections. Each connection has enough for
 * one client, so a fleet of any size may share a token. What a connection sends beyond that comes
 * out of its subject's allowance. Confined to the protocol's event loop.
 */
final class CallerRateLimits {
  // Only subjects with a fast connection get an entry. The least recently used one goes first.
  private static final int SUBJECTS_MAX = 1_024;

  private final Function<String, TokenBucket> bySubject;
  private final int connectionPerSecond;
  private final Counter throttled;

  private CallerRateLimits(
      int connectionPerSecond, int subjectPerSecond, int subjectBurst, Counter throttled) {
    this.connectionPerSecond = connectionPerSecond;
    this.bySubject = TokenBucket.perKey(SUBJECTS_MAX, subjectBurst, subjectPerSecond);
    this.throttled = throttled;
  }

  /** For connections that carry one client, which may declare an interval of 10 ms. */
  static CallerRateLimits ofClients(Counter throttled) {
    return new CallerRateLimits(128, 1_000, 1_000, throttled);
  }

  /** For HTTP, where a few connections of a proxy may carry the burst of a whole fleet. */
  static CallerRateLimits ofRequests(Counter throttled) {
    return new CallerRateLimits(25, 5_000, 50_000, throttled);
  }

  int connectionPerSecond() {
    return connectionPerSecond;
  }

  /**
   * Spends from a subject's allowance. Returns false, and spends nothing, if too little is left.
   */
  boolean take(String subject, int messages, long nowNanos) {
    TokenBucket shared = bySubject.apply(subject);
    if (shared.left(nowNanos) < messages) {
      return false;
    }
    shared.spend(messages);
    return true;
  }

  void onThrottled() {
    throttled.increment();
  }
}
