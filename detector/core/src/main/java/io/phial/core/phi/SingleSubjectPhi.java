package io.phial.core.phi;

/**
 * The suspicion of one subject with a cohort of its own: for the few subjects (nodes) that need no
 * flat table. Not thread-safe.
 *
 * <p>Most beats only have to be noted, and most questions come before anything could be late. Up to
 * which silence that is so is kept at hand, so that neither looks at the state of the model; that
 * is brought up to date when it is needed.
 */
public final class SingleSubjectPhi {
  private static final long NO_SEQUENCE = Long.MIN_VALUE;

  private final CohortStatistics cohort;
  private final CalibratedModel model;
  private final long deviationNanosMin;
  private final long[] state = new long[ArrivalModel.WORDS];
  private long sequence = NO_SEQUENCE;
  // The estimate's own time stands still while the observer does: so a silence goes on as it was,
  // with the level of its plateaus, which is drawn from its start.
  private long stalledNanos;
  private long lastNanos;
  // Phi is 0 up to this silence.
  private long earlyNanos;
  // A beat after a silence between these only has to be noted, but for the one with this number,
  // which the cohort counts.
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
    cohort = new CohortStatistics(options);
    model = new CalibratedModel(options, cohort);
    deviationNanosMin = options.deviationNanosMin();
    model.start(state, 0, intervalNanos, nowNanos);
    changed();
  }

  /** The state and the cohort, with all beats that were only noted. */
  private long[] upToDate() {
    EstimateLayout.last(state, 0, lastNanos - stalledNanos);
    cohort.left((int) (countedSequence - sequence));
    return state;
  }

  /** The model changed the state: what is kept at hand follows from it. */
  private void changed() {
    long interval = model.intervalNanos(state, 0);
    lastNanos = model.lastArrivalNanos(state, 0) + stalledNanos;
    earlyNanos = CalibratedModel.earlyNanos(state, 0);
    restFromNanos = interval - deviationNanosMin;
    restUntilNanos = interval + model.restNanos(state, 0);
    countedSequence = sequence + cohort.left();
  }

  /**
   * Takes a beat. One with the same or an older sequence number changes nothing.
   *
   * @param sequence the sender's counter of beats to this observer
   * @param learn false when the subject was suspected as the beat came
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

  /** Takes a beat that waited while the observer itself stood still: only the schedule moves. */
  public void onQueuedBeat(long sequence, long nowNanos) {
    if (this.sequence == NO_SEQUENCE || sequence - this.sequence > 0) {
      upToDate();
      this.sequence = sequence;
      model.onQueued(state, 0, nowNanos - stalledNanos, 0);
      changed();
    }
  }

  /** Suspicion now; finite, 0 or more. */
  public double phi(long nowNanos) {
    return nowNanos - lastNanos <= earlyNanos
        ? 0
        : model.phi(upToDate(), 0, nowNanos - stalledNanos);
  }

  /** The first instant at which phi reaches the threshold, if no beat comes. */
  public long deadlineNanos(double threshold) {
    return model.deadlineNanos(upToDate(), 0, threshold) + stalledNanos;
  }

  /** When the last beat came; the start before the first. */
  public long lastArrivalNanos() {
    return lastNanos;
  }

  /** Due times passed since the last beat. */
  public double beatsMissed(long nowNanos) {
    return model.beatsMissed(upToDate(), 0, nowNanos - stalledNanos);
  }

  /** Decayed share of lost beats, 0 to 1. */
  public double lossRate() {
    return model.lossRate(state, 0);
  }

  /**
   * The observer itself stood still for this long: the whole schedule moves, and phi goes on from
   * where it was.
   */
  public void shift(long stallNanos) {
    stalledNanos += stallNanos;
    lastNanos += stallNanos;
  }

  /** A new incarnation: a fresh estimate; what the cohort knows of the path is kept. */
  public void restart(long intervalNanos, long nowNanos) {
    upToDate();
    sequence = NO_SEQUENCE;
    model.start(state, 0, intervalNanos, nowNanos - stalledNanos);
    changed();
  }
}
