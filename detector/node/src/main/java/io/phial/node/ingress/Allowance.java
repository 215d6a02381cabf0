package io.phial.node.ingress;

/** A token bucket that starts full and may be overdrawn. Not thread-safe. */
public final class Allowance {
  private final double burst;
  private final double perNano;
  private double left;
  private long filledNanos;

  /** Creates a bucket that holds {@code burst} and regains {@code perSecond}. */
  public Allowance(double burst, double perSecond, long nowNanos) {
    this.burst = burst;
    this.perNano = perSecond / 1e9;
    this.left = burst;
    this.filledNanos = nowNanos;
  }

  /** Returns the balance, which is negative while overdrawn. */
  public double left(long nowNanos) {
    left = Math.min(burst, left + (nowNanos - filledNanos) * perNano);
    filledNanos = nowNanos;
    return left;
  }

  /** Lowers the balance. A negative amount is a refund. */
  public void spend(double amount) {
    left -= amount;
  }
}
