package io.phial.core.member;

/**
 * What may be sent of one kind: so much at once, and so much a second in the long run. What is sent
 * may overdraw it; then nothing goes until it is made good.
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

  /** True when there is something left. */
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
