package io.phial.core.member;

/**
 * Limits bytes sent to a burst size and a sustained rate. A send may overdraw the bucket, which
 * then stays closed until the balance is positive.
 */
final class TokenBucket {
  private final double bytesMax;
  private final double bytesPerSecond;
  private double left;
  private long filledNanos;
  private boolean filled;

  TokenBucket(double bytesMax, double bytesPerSecond) {
    this.bytesMax = bytesMax;
    this.bytesPerSecond = bytesPerSecond;
    left = bytesMax;
  }

  /** Refills the bucket and returns true if the balance is positive. */
  boolean isOpen(long nowNanos) {
    if (filled) {
      double seconds = (nowNanos - filledNanos) / 1e9;
      left = Math.min(bytesMax, left + seconds * bytesPerSecond);
    }
    filled = true;
    filledNanos = nowNanos;
    return left > 0;
  }

  void take(double bytes) {
    left -= bytes;
  }
}
