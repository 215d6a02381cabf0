package io.phial;

import static io.phial.core.Bounds.check;
import static io.phial.core.Nanos.SECOND;

import io.phial.core.phi.ArrivalModel;
import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * Judges one sender by its periodic heartbeats (Hayashibara et al., <i>The phi accrual failure
 * detector</i>, SRDS 2004), with the model of Phial's nodes. It needs no node and starts no thread.
 *
 * <p>It learns the interval, the jitter and the loss from the beats. Until the second beat, it
 * assumes an interval of 1 s. Silence counts from its creation, so a sender that never beats
 * becomes unavailable too. It cannot tell a pause of this JVM from the sender's silence.
 *
 * <p>Thread-safe.
 */
public final class PhiAccrualDetector {
  private static final double LEARN_PHI = 4;
  private static final long DUPLICATE_NANOS = 5_000_000;
  private static final int GAPS = 31;
  private static final int CEILING_INTERVALS = 100;
  private static final long CEILING_NANOS_MIN = 30 * SECOND;

  private final double threshold;
  private final LongSupplier nanoClock;
  private final ArrivalModel model;
  private final long[] state = new long[ArrivalModel.WORDS];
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
    check(threshold >= 0.5 && threshold <= 16, "threshold", "0.5 to 16", threshold);
    this.threshold = threshold;
    this.nanoClock = nanoClock;
    PhiOptions options = PhiOptions.defaults().withAnchored(true).withLearnPhi(LEARN_PHI);
    model = new CalibratedModel(options, new CohortStatistics(options, null));
    lastNanos = nanoClock.getAsLong();
    model.start(state, 0, SECOND, lastNanos);
  }

  /** Records that a heartbeat has just arrived. One within 5 ms of the last counts as its copy. */
  public synchronized void heartbeat() {
    long now = nanoClock.getAsLong();
    long gap = now - lastNanos;
    if (hasHeard && gap < DUPLICATE_NANOS) {
      return;
    }
    long interval = model.intervalNanos(state, 0);
    if (!hasHeard || gap >= interval / 4) {
      burstStartNanos = now;
    }
    // After a stall, queued beats come all at once. Short gaps count only if they go on.
    boolean counts = hasHeard && (gap >= interval / 4 || now - burstStartNanos > SECOND);
    long measured = counts ? medianAfter(gap) : 0;
    if (measured > 0 && Math.abs(measured - interval) > interval / 10) {
      model.changeInterval(state, 0, measured, now);
    }
    model.onArrival(state, 0, now, 0, model.phi(state, 0, now) < LEARN_PHI);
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
   * Returns the suspicion, which is finite and not negative. A live sender reaches phi 2 about once
   * in 100 beats and phi 3 once in 1,000, after the detector has seen that many.
   */
  public synchronized double phi() {
    return model.phi(state, 0, nanoClock.getAsLong());
  }

  /**
   * Returns whether phi is below the threshold. However bad the network has been, it returns false
   * after 100 silent intervals, or after 30 s if that is longer.
   */
  public synchronized boolean isAvailable() {
    long now = nanoClock.getAsLong();
    long ceiling = Math.max(CEILING_NANOS_MIN, CEILING_INTERVALS * model.intervalNanos(state, 0));
    return now - lastNanos < ceiling && model.phi(state, 0, now) < threshold;
  }
}
