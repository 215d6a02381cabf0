package io.phial.chaos.benchmark.detectors;

/**
 * Judges one sender by its beats. Times are nanoseconds of any monotonic clock, compared by
 * subtraction. Not thread-safe.
 */
public abstract class Detector {
  /** The number of beats that the classic detectors remember, as in their papers. */
  static final int WINDOW = 1000;

  static final double SECOND_NANOS = 1e9;
  static final double LN10 = Math.log(10);
  private static final double SILENCE_NANOS_MAX = Long.MAX_VALUE / 4.0;

  private boolean hasHeard;
  private long sequence;
  private long lastNanos;

  /** Starts as if a beat had just come. */
  protected Detector(long nowNanos) {
    lastNanos = nowNanos;
  }

  /** True if this sequence number is the highest so far. */
  public final boolean isFresh(long candidate) {
    return !hasHeard || candidate > sequence;
  }

  /** Records a beat if it is fresh. A time before the last arrival counts as that arrival. */
  public final void onBeat(long newSequence, long nowNanos) {
    if (isFresh(newSequence)) {
      long beats = hasHeard ? newSequence - sequence : 0;
      long gapNanos = Math.max(0, nowNanos - lastNanos);
      hasHeard = true;
      sequence = newSequence;
      lastNanos += gapNanos;
      learn(beats, gapNanos);
    }
  }

  /**
   * Learns from the beat that has just been recorded.
   *
   * @param beats how far the sequence number rose; 0 for the first beat
   */
  void learn(long beats, long gapNanos) {}

  /** Records an announced interval, effective from the last beat. Some detectors ignore it. */
  public void onInterval(long intervalNanos) {}

  /**
   * Returns when the sender becomes suspect if no beat comes. A higher threshold is never reached
   * sooner.
   *
   * @param threshold above 0, in the unit of the {@link DetectorKind}
   */
  public abstract long deadlineNanos(double threshold);

  /** Returns the highest sequence number so far. */
  public final long sequence() {
    return sequence;
  }

  /** Returns when the last fresh beat arrived. */
  public final long lastNanos() {
    return lastNanos;
  }

  /** Returns when the silence is this long: not before the last beat, and within 73 years. */
  final long after(double nanos) {
    return lastNanos + (long) Math.ceil(Math.min(Math.max(0, nanos), SILENCE_NANOS_MAX));
  }
}
