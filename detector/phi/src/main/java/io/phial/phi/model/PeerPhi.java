package io.phial.phi.model;

/**
 * {@link PhiModel} for one peer that numbers its beats. It starts without the careful first guess,
 * because one observer's phi only accuses a peer, and others must agree. Not thread-safe.
 */
public final class PeerPhi {
  private static final long NO_SEQUENCE = Long.MIN_VALUE;

  private final long[] state = new long[PhiModel.WORDS];
  private long sequence = NO_SEQUENCE;

  /**
   * Starts as if a beat had just come.
   *
   * @param intervalNanos the agreed time between beats
   */
  public PeerPhi(long intervalNanos, long nowNanos) {
    PhiModel.start(state, 0, intervalNanos, nowNanos);
    ArrivalHistory.dropFirstGuess(state, 0);
  }

  /**
   * Records a beat. Ignores duplicate and older sequence numbers.
   *
   * @param sequence the sender's counter of beats to this observer
   */
  public void onBeat(long sequence, long nowNanos) {
    if (isNew(sequence)) {
      long beats = this.sequence == NO_SEQUENCE ? 0 : sequence - this.sequence;
      this.sequence = sequence;
      PhiModel.onArrival(state, 0, nowNanos, (int) Math.min(beats, Integer.MAX_VALUE));
    }
  }

  /** Records a beat without learning from the gap before it. */
  public void onQueuedBeat(long sequence, long nowNanos) {
    if (isNew(sequence)) {
      this.sequence = sequence;
      PhiModel.onQueued(state, 0, nowNanos);
    }
  }

  private boolean isNew(long candidate) {
    return sequence == NO_SEQUENCE || candidate - sequence > 0;
  }

  /** Returns the current phi, which is finite and not negative. */
  public double phi(long nowNanos) {
    return PhiModel.phi(state, 0, nowNanos);
  }

  /** Returns the instant at which phi reaches the threshold, if no beat comes. */
  public long deadlineNanos(double threshold) {
    return PhiModel.deadlineNanos(state, 0, threshold);
  }

  /** Returns the arrival time of the last beat, or the start time if there was none. */
  public long lastArrivalNanos() {
    return PhiModel.lastArrivalNanos(state, 0);
  }

  /** Takes a stall of the observer out of the silence, so that phi resumes where it was. */
  public void shift(long stallNanos) {
    PhiModel.shift(state, 0, stallNanos);
  }

  /** Restarts the silence and the sequence. Keeps what it has learned about the network. */
  public void restart(long intervalNanos, long nowNanos) {
    sequence = NO_SEQUENCE;
    PhiModel.changeInterval(state, 0, intervalNanos, nowNanos);
  }
}
