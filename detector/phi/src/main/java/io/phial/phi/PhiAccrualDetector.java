package io.phial.phi;

import io.phial.phi.model.PhiModel;
import io.phial.phi.model.SilenceLimits;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * Judges one sender by its periodic heartbeats (Hayashibara et al., <i>The phi accrual failure
 * detector</i>, SRDS 2004), with the model of Phial's nodes. It needs no node and starts no thread.
 *
 * <p>It learns the interval, the jitter and the loss from the beats. Until the second beat, it
 * assumes the expected interval, which is 1 s unless you give one. Silence counts from its
 * creation, so a sender that never beats becomes unavailable too. It cannot tell a pause of this
 * JVM from the sender's silence.
 *
 * <p>Thread-safe.
 */
public final class PhiAccrualDetector {
  private static final long BURST_NANOS_MAX = 1_000_000_000L;

  private static final long DUPLICATE_NANOS = 5_000_000;
  private static final int GAPS = 31;

  private final double threshold;
  private final LongSupplier nanoClock;
  private final long[] state = new long[PhiModel.WORDS];
  private final long[] gapsNanos = new long[GAPS];
  private long gaps;
  private long lastNanos;
  private long burstStartNanos;
  private boolean hasHeard;

  /** Creates a detector with the threshold 8, at which Phial's nodes declare a client DEAD. */
  public PhiAccrualDetector() {
    this(8);
  }

  /**
   * Creates a detector with another threshold.
   *
   * @param threshold 0.5 to 16; a lower one notices a failure sooner and is wrong more often
   * @throws IllegalArgumentException if the threshold is out of range
   */
  public PhiAccrualDetector(double threshold) {
    this(threshold, System::nanoTime);
  }

  /**
   * Like {@link #PhiAccrualDetector(double)}, with your own clock, as for a test.
   *
   * @param nanoClock nanoseconds of a monotonic clock; called while the detector is locked
   */
  public PhiAccrualDetector(double threshold, LongSupplier nanoClock) {
    this(threshold, Duration.ofSeconds(1), nanoClock);
  }

  /**
   * Creates a detector for a sender whose interval is roughly known, so that a slow one is
   * available while its first beats are due.
   *
   * @param expectedInterval 10 ms to a day
   * @throws IllegalArgumentException if a value is out of range
   */
  public PhiAccrualDetector(double threshold, Duration expectedInterval) {
    this(threshold, expectedInterval, System::nanoTime);
  }

  /** Like {@link #PhiAccrualDetector(double, Duration)}, with your own monotonic clock. */
  public PhiAccrualDetector(double threshold, Duration expectedInterval, LongSupplier nanoClock) {
    boolean isInRange =
        expectedInterval.compareTo(Duration.ofMillis(10)) >= 0
            && expectedInterval.compareTo(Duration.ofDays(1)) <= 0;
    if (!isInRange) {
      throw new IllegalArgumentException(
          "expectedInterval must be 10 ms to a day, was " + expectedInterval);
    } else if (!(threshold >= 0.5 && threshold <= 16)) {
      throw new IllegalArgumentException("threshold must be 0.5 to 16, was " + threshold);
    }
    this.threshold = threshold;
    this.nanoClock = nanoClock;
    lastNanos = nanoClock.getAsLong();
    PhiModel.start(state, 0, expectedInterval.toNanos(), lastNanos);
  }

  /** Records that a heartbeat has just arrived. One within 5 ms of the last counts as its copy. */
  public synchronized void heartbeat() {
    long now = nanoClock.getAsLong();
    long gap = now - lastNanos;
    if (hasHeard && gap < DUPLICATE_NANOS) {
      return;
    }
    long interval = PhiModel.intervalNanos(state, 0);
    if (!hasHeard || gap >= interval / 4) {
      burstStartNanos = now;
    }
    // After a stall, queued beats come all at once. Short gaps count only if they go on.
    boolean counts = hasHeard && (gap >= interval / 4 || now - burstStartNanos > BURST_NANOS_MAX);
    long measured = counts ? medianAfter(gap) : 0;
    if (measured > 0 && Math.abs(measured - interval) > interval / 10) {
      PhiModel.changeInterval(state, 0, measured, now);
    }
    PhiModel.onArrival(state, 0, now, 0);
    lastNanos = now;
    hasHeard = true;
  }

  /** Returns the median gap while the window fills and whenever it is all new; otherwise 0. */
  private long medianAfter(long gapNanos) {
    gapsNanos[(int) (gaps++ % GAPS)] = gapNanos;
    if (gaps > GAPS && gaps % GAPS != 0) {
      return 0;
    }
    long[] sorted = Arrays.copyOf(gapsNanos, (int) Math.min(gaps, GAPS));
    Arrays.sort(sorted);
    return sorted[(sorted.length - 1) / 2];
  }

  /**
   * Returns the suspicion, which is finite and not negative. It estimates -log10 of the probability
   * that a live sender stays silent this long.
   */
  public synchronized double phi() {
    return PhiModel.phi(state, 0, nanoClock.getAsLong());
  }

  /**
   * Returns whether phi is below the threshold, between the floor and the ceiling that nodes apply
   * to clients. It returns true for 4 silent intervals and at least 2 s. It returns false after 30
   * silent intervals, or after 30 s if that is longer.
   */
  public synchronized boolean isAvailable() {
    long now = nanoClock.getAsLong();
    long interval = PhiModel.intervalNanos(state, 0);
    long silence = now - lastNanos;
    return silence < SilenceLimits.floorNanos(interval)
        || (silence < SilenceLimits.ceilingNanos(interval)
            && PhiModel.phi(state, 0, now) < threshold);
  }
}
