package io.phial.core.phi;

/**
 * Tracks phi for a single subject with its own cohort. Used for nodes, which are too few to need a
 * flat table. Not thread-safe.
 *
 * <p>Most beats change only the arrival time, and most queries come before a beat could be late.
 * This class caches the bounds of both fast paths and updates the model's state lazily.
 */
public final class SingleSubjectPhi {
  private static final long NO_SEQUENCE = Long.MIN_VALUE;

  private final CohortStatistics cohort;
  private final CalibratedModel model;
  private final long deviationNanosMin;
  private final long[] state = new long[ArrivalModel.WORDS];
  private long sequence = NO_SEQUENCE;
  // The estimate's clock pauses while the observer stalls. A silence therefore keeps its start
  // time, which determines its plateau levels.
  private long stalledNanos;
  private long lastNanos;
  // Phi is 0 up to this silence.
  private long earlyNanos;
  // A beat whose gap is within these bounds takes the fast path, unless it is the cohort's next
  // sample (countedSequence).
  private long restFromNanos;
  private long restUntilNanos;
  private long countedSequence;

  /**
   * Starts as if a beat had just come.
   *
   * @param options settings of the model
   * @param intervalNanos the agreed time between beats
   */
  public SingleSubjectPhi(PhiOptions options, long intervalNanos, long nowNanos) {
    cohort = new CohortStatistics(options, null);
    model = new CalibratedModel(options, cohort);
    deviationNanosMin = options.deviationNanosMin();
    model.start(state, 0, intervalNanos, nowNanos);
    changed();
  }

  /** Applies the fast-path beats to the state and the cohort, and returns the state. */
  private long[] upToDate() {
    EstimateLayout.last(state, 0, lastNanos - stalledNanos);
    cohort.left((int) (countedSequence - sequence));
    return state;
  }

  /** Recomputes the cached bounds after the model changed the state. */
  private void changed() {
    long interval = model.intervalNanos(state, 0);
    lastNanos = model.lastArrivalNanos(state, 0) + stalledNanos;
    earlyNanos = CalibratedModel.earlyNanos(state, 0);
    restFromNanos = interval - deviationNanosMin;
    restUntilNanos = interval + model.restNanos(state, 0);
    countedSequence = sequence + cohort.left();
  }

  /**
   * Records a beat. Ignores duplicate and older sequence numbers.
   *
   * @param sequence the sender's counter of beats to this observer
   * @param learn false if the subject was suspected when the beat arrived
   */
  public void onBeat(long sequence, long nowNanos, boolean learn) {
    long silence = nowNanos - lastNanos;
    if (learn
        && sequence - this.sequence == 1
        && sequence != countedSequence
        && silence > restFromNanos
        && silence < restUntilNanos) {
      this.sequence = sequence;
      lastNanos = nowNanos;
    } else {
      onOtherBeat(sequence, nowNanos, learn);
    }
  }

  private void onOtherBeat(long sequence, long nowNanos, boolean learn) {
    long beats = this.sequence == NO_SEQUENCE ? 0 : sequence - this.sequence;
    if (this.sequence != NO_SEQUENCE && beats <= 0) {
      return;
    }
    upToDate();
    this.sequence = sequence;
    int advanced = (int) Math.min(beats, Integer.MAX_VALUE);
    model.onArrival(state, 0, nowNanos - stalledNanos, advanced, learn);
    changed();
  }

  /** Records a beat that was queued while the observer stalled. Only advances the schedule. */
  public void onQueuedBeat(long sequence, long nowNanos) {
    if (this.sequence == NO_SEQUENCE || sequence - this.sequence > 0) {
      upToDate();
      this.sequence = sequence;
      model.onQueued(state, 0, nowNanos - stalledNanos, 0);
      changed();
    }
  }

  /** Returns the current phi, which is finite and not negative. */
  public double phi(long nowNanos) {
    return nowNanos - lastNanos <= earlyNanos
        ? 0
        : model.phi(upToDate(), 0, nowNanos - stalledNanos);
  }

  /** The first instant at which phi reaches the threshold, if no beat comes. */
  public long deadlineNanos(double threshold) {
    return model.deadlineNanos(upToDate(), 0, threshold) + stalledNanos;
  }

  /** Returns the arrival time of the last beat, or the start time if there was none. */
  public long lastArrivalNanos() {
    return lastNanos;
  }

  /** Returns how many beats have been due since the last arrival. */
  public double beatsMissed(long nowNanos) {
    return model.beatsMissed(upToDate(), 0, nowNanos - stalledNanos);
  }

  /** Returns the moving average of the loss rate, 0 to 1. */
  public double lossRate() {
    return model.lossRate(state, 0);
  }

  /** Shifts the schedule by the length of an observer stall, so phi resumes where it was. */
  public void shift(long stallNanos) {
    stalledNanos += stallNanos;
    lastNanos += stallNanos;
  }

  /** Resets the estimate for a new incarnation. Keeps the cohort's network statistics. */
  public void restart(long intervalNanos, long nowNanos) {
    upToDate();
    sequence = NO_SEQUENCE;
    model.start(state, 0, intervalNanos, nowNanos - stalledNanos);
    changed();
  }
}
