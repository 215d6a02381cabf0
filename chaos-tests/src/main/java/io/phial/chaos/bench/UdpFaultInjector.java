package io.phial.chaos.bench;

import java.util.SplittableRandom;

/**
 * What a fleet does wrong on purpose: datagrams get lost, and clients leave. Belongs to the fleet's
 * thread.
 */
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

  /** Does the next datagram, in whichever direction, get lost? */
  boolean isLost() {
    return faultOptions.loss() > 0 && random.nextDouble() < faultOptions.loss();
  }

  /** How many clients leave now; what is left of one is owed to the next call. */
  int leaving(long nowNanos) {
    owed += (nowNanos - seenNanos) / 1e9 * faultOptions.churnPerSecond();
    seenNanos = nowNanos;
    int due = (int) owed;
    owed -= due;
    return due;
  }
}
