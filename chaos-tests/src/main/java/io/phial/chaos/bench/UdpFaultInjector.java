package io.phial.chaos.bench;

import java.util.SplittableRandom;

/** Injects packet loss and client churn. Confined to the fleet's thread. */
final class UdpFaultInjector {
  private final UdpFaultOptions faultOptions;
  private final SplittableRandom random;
  private double owed;
  private long seenNanos;

  UdpFaultInjector(UdpFaultOptions faultOptions, SplittableRandom random, long nowNanos) {
    this.faultOptions = faultOptions;
    this.random = random;
    this.seenNanos = nowNanos;
  }

  /** Decides whether to drop the next datagram, inbound or outbound. */
  boolean isLost() {
    return faultOptions.loss() > 0 && random.nextDouble() < faultOptions.loss();
  }

  /** Returns how many clients leave now. Fractions carry over to the next call. */
  int leaving(long nowNanos) {
    owed += (nowNanos - seenNanos) / 1e9 * faultOptions.churnPerSecond();
    seenNanos = nowNanos;
    int due = (int) owed;
    owed -= due;
    return due;
  }
}
