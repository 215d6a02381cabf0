package io.phial.core.phi;

import org.jspecify.annotations.Nullable;

/**
 * Statistics that similar clients share: how many beats are lost in a row, and how late the rest
 * arrive. Not thread-safe.
 *
 * <p>Each statistic has eight classes. A client's loss rate selects its class for loss runs. The
 * ratio of its deviation to its interval selects its class for lateness. Phi therefore reflects
 * what happened to clients with a similar estimate, even if that estimate is inaccurate, and the
 * worst clients of a mixed fleet do not dominate. Classes with little data fall back on the whole
 * cohort. A table is created on first use and rebuilt each time it grows by a sixteenth.
 *
 * <p>A client that keeps stalling while others do not is unsteady (see {@link RepeatedStalls}). It
 * moves to separate statistics and takes its recent runs along, so it slows down no steady client.
 */
public final class CohortStatistics {
  private static final int SPREAD_CLASSES = 8;

  /** Maps the bit length of a loss rate to its class: octaves from 1/32 up, coarser below. */
  private static final byte[] LOSS_CLASS = {
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 2, 2, 3, 3, 4, 5, 6, 7, 7
  };

  /** The prior loss rate of each class. */
  private static final double[] LOSS = {2e-4, 1e-3, 4e-3, 0.015, 0.045, 0.09, 0.18, 0.35};

  private static final int LOSS_CLASSES = LOSS.length;

  private static final double OWN_WEIGHT = 64;
  private static final double POOL_WEIGHT = 24;
  private static final double LATENESS_WEIGHT = 10;
  private static final long POOL_NANOS = 1_000_000_000L;

  // Limits the rebuilds when thousands of clients become unsteady together.
  private static final long CORRECTION_NANOS = 2_000_000L;

  // The weight of an outage rises from 0 to 1 between these two numbers of earlier episodes.
  private static final double OUTAGES_RARE = 2;
  private static final double OUTAGES_COMMON = 8;

  // After this many earlier episodes, a surge is part of the network, like a satellite's handover.
  private static final double SURGES_COMMON = 1.5;

  private static final int WEYL = 0x9E37_79B9;
  private static final int WEYL_SHIFT = 25;

  private final PhiOptions options;
  private final long deviationNanosMin;
  private final @Nullable LossRunSurvival[] runs = new LossRunSurvival[LOSS_CLASSES];
  private final @Nullable LatenessSurvival[] lateness = new LatenessSurvival[SPREAD_CLASSES];
  private final LossRunSurvival allRuns = new LossRunSurvival(new TableRebuildPolicy(1));
  private final double[] latenessPrior = new double[LatenessBins.BINS];
  private final ChangePointDetector changePoints;
  private final EpisodeCounter outages;
  private final EpisodeCounter surges;
  // Only the statistics of a shared cohort have recent runs and separate their clients. Those of
  // the unsteady clients point back to them, and use them as a prior.
  private final @Nullable RecentRuns recent;
  private final CohortStatistics steady;
  private @Nullable CohortStatistics unsteady;
  private final RepeatedStalls stalls = new RepeatedStalls();
  // Settled classes sample their usual beats. "sample" is the distance between two counted beats,
  // "left" is how many remain, and "told" is how many the change point detector has seen.
  private int left = 1;
  // The interval of the most recent client at rest, and the lateness up to which its beats are
  // usual.
  private long restIntervalNanos;
  private long restNanos = Long.MIN_VALUE;
  private int told;
  private int sample = 1;
  private int weyl;
  private long beats;
  private boolean pooled;
  private long pooledNanos;
  private boolean corrected;

  /** Creates a cohort that starts from its priors. */
  public CohortStatistics(PhiOptions options) {
    this(options, new RecentRuns());
  }

  /** Creates a cohort that keeps its recent runs here. Pass null if it has only one client. */
  public CohortStatistics(PhiOptions options, @Nullable RecentRuns recent) {
    this(options, recent, null);
  }

  private CohortStatistics(
      PhiOptions options, @Nullable RecentRuns recent, @Nullable CohortStatistics steady) {
    this.changePoints = new ChangePointDetector(recent != null || steady != null);
    // An incident that is much rarer than the promised mistakes cannot break the promise.
    double memoryBeats = Math.pow(10, options.learnPhi() + 1);
    this.outages = new EpisodeCounter(memoryBeats);
    this.surges = new EpisodeCounter(memoryBeats);
    this.options = options;
    this.recent = recent;
    this.steady = steady == null ? this : steady;
    this.deviationNanosMin = options.deviationNanosMin();
    pool();
  }

  /** Returns the statistics that judge a client with these packed counts. */
  CohortStatistics of(long counts) {
    if (!EstimateLayout.isUnsteady(counts) || recent == null) {
      return this;
    }
    if (unsteady == null) {
      unsteady = new CohortStatistics(options, null, this);
    }
    return unsteady;
  }

  /** Notes who caused a run that was just counted, and moves the client if it is unsteady. */
  private void attribute(long[] state, int at, RecentRuns.Run run, boolean isStall, long nowNanos) {
    if (recent == null) {
      return;
    }
    RecentRuns.Client client = recent.client(EstimateLayout.identity(state, at), stalls);
    boolean isUnsteady = EstimateLayout.isUnsteady(state[at + 3]);
    if (!isUnsteady) {
      recent.add(client, run);
    }
    long intervalNanos = EstimateLayout.interval(state, at);
    if (isStall && (stalls.isAlarmed(client, intervalNanos, nowNanos) || isUnsteady)) {
      separate(state, at);
    }
  }

  /** Marks a client as unsteady, from now on or for longer, and moves its recent runs. */
  void separate(long[] state, int at) {
    if (recent == null) {
      return;
    }
    EstimateLayout.unsteady(state, at);
    CohortStatistics peers = of(state[at + 3]);
    for (RecentRuns.Run run :
        recent.take(recent.client(EstimateLayout.identity(state, at), stalls))) {
      // A change point may have counted the run a second time, and a later one must not.
      int times = run.alarms() == (int) alarms() ? 1 : 2;
      changePoints.restart();
      ofClass(run.lossClass()).correct(run.missing(), run.censored(), -times * run.weight());
      peers.runs(state[at + 3]).correct(run.missing(), run.censored(), run.weight());
      corrected = true;
    }
  }

  /** Counts gaps towards the cohort's size, and rebuilds the tables if runs have moved. */
  private void onGaps(int number, long gapNanos, long intervalNanos, long nowNanos) {
    stalls.onGaps(number, gapNanos, intervalNanos, nowNanos);
    if (corrected && nowNanos - pooledNanos >= CORRECTION_NANOS) {
      corrected = false;
      pooledNanos = nowNanos;
      refresh();
    }
  }

  private static int lossClass(long counts) {
    int bits = EstimateLayout.lowerShareBits(counts);
    return LOSS_CLASS[Integer.SIZE - Integer.numberOfLeadingZeros(bits)];
  }

  /** Approximates log2(interval / deviation) from the float bits. Class 0 has the most jitter. */
  private static int spreadClass(float intervalNanos, float deviation) {
    int bits = Float.floatToRawIntBits(intervalNanos) - Float.floatToRawIntBits(deviation);
    return Math.max(0, Math.min(SPREAD_CLASSES - 1, (bits >> 23) - 1));
  }

  /** Returns the loss run table for a client's packed counts. */
  LossRunSurvival runs(long counts) {
    return ofClass(lossClass(counts));
  }

  private LossRunSurvival ofClass(int c) {
    LossRunSurvival table = runs[c];
    return table == null ? newRuns(c) : table;
  }

  private LossRunSurvival newRuns(int c) {
    LossRunSurvival table = new LossRunSurvival(new TableRebuildPolicy(options.memoryBeats()));
    runs[c] = table;
    table.refresh(firstPrior(c), allRuns);
    return table;
  }

  /** Returns the lateness table for a client's interval and deviation. */
  LatenessSurvival lateness(float intervalNanos, float deviation) {
    int c = spreadClass(intervalNanos, deviation);
    LatenessSurvival table = lateness[c];
    return table == null ? newLateness(c) : table;
  }

  private LatenessSurvival newLateness(int c) {
    LatenessSurvival table =
        new LatenessSurvival(new TableRebuildPolicy(options.memoryBeats()), latenessPrior);
    lateness[c] = table;
    return table;
  }

  private double firstPrior(int c) {
    return (OWN_WEIGHT * LOSS[c] + POOL_WEIGHT * allRuns.step(0)) / (OWN_WEIGHT + POOL_WEIGHT);
  }

  /**
   * Skips a beat of a client at rest if the next sampled beat can represent it. Returns whether the
   * beat was skipped.
   */
  boolean isSkipped(long intervalNanos, long lateNanos) {
    if (intervalNanos != restIntervalNanos
        || lateNanos >= restNanos
        || lateNanos <= -deviationNanosMin
        || left <= 1) {
      return false;
    }
    left--;
    return true;
  }

  /**
   * Returns the lateness up to which beats of clients at rest with this interval are skipped, or
   * {@link Long#MIN_VALUE} if none are.
   */
  long restNanos(long intervalNanos) {
    return intervalNanos == restIntervalNanos ? restNanos : Long.MIN_VALUE;
  }

  /** Returns the number of usual beats up to and including the next sample; at least 1. */
  int left() {
    return left;
  }

  /** Updates {@link #left()} after the caller skipped beats without calling {@link #isSkipped}. */
  void left(int beats) {
    left = beats;
  }

  /** Records that a client with this interval and these tables is at rest. */
  void rests(LossRunSurvival run, LatenessSurvival late, long intervalNanos) {
    boolean isLong = intervalNanos >= 4 * deviationNanosMin;
    boolean calm = isLong && run.isCalm() && late.isCalm();
    restIntervalNanos = intervalNanos;
    // Skip no beats until the tables have settled.
    restNanos = calm ? (long) (Math.min(1, late.alarmAt()) * deviationNanosMin) : Long.MIN_VALUE;
  }

  /** Counts a beat with none missing before it, whose lateness z is usual. */
  void usual(
      LossRunSurvival run, LatenessSurvival late, float z, long intervalNanos, long nowNanos) {
    if (!run.isCalm() || !late.isCalm()) {
      changePoints.usual(run, late, 1);
      count(run, late, z, 1, nowNanos);
      steady.onGaps(1, intervalNanos, intervalNanos, nowNanos);
    } else if (--left <= 0) {
      changePoints.usual(run, late, sample - told);
      count(run, late, z, sample, nowNanos);
      steady.onGaps(sample, intervalNanos, intervalNanos, nowNanos);
      nextSample();
    }
  }

  private void count(
      LossRunSurvival run, LatenessSurvival late, float z, int number, long nowNanos) {
    beats += number;
    boolean runDue = run.usual(number);
    boolean lateDue = late.usual(z, number);
    if (runDue || lateDue) {
      settle(run, late, nowNanos);
    }
  }

  /**
   * Chooses the distance to the next sample, 1 to 128 beats. Distances follow multiples of the
   * golden ratio to avoid aliasing with periodic client behaviour.
   */
  private void nextSample() {
    told = 0;
    weyl += WEYL;
    sample = 1 + (weyl >>> WEYL_SHIFT);
    left = sample;
  }

  private void settle(LossRunSurvival run, LatenessSurvival late, long nowNanos) {
    run.settle();
    late.settle();
    if (run.freshness().isStale() || late.freshness().isStale()) {
      refreshDue(nowNanos);
    }
  }

  /**
   * Counts a client's gap. Call it before the client's estimate learns from that gap.
   *
   * @param missing the due times that passed without a beat
   * @param lateNanos the time from the nearest due time to the beat
   */
  void arrived(long[] state, int at, long missing, double lateNanos, long nowNanos) {
    long intervalNanos = EstimateLayout.interval(state, at);
    float deviation = EstimateLayout.deviation(state, at);
    LossRunSurvival run = runs(state[at + 3]);
    LatenessSurvival late = lateness((float) intervalNanos, deviation);
    double z = lateNanos / deviation;
    changePoints.usual(run, late, sample - left - told);
    told = sample - left;
    beats++;
    run.ended(missing);
    if (missing > 0) {
      run.returned(missing, lateNanos / intervalNanos);
    } else {
      late.arrived(z);
    }
    boolean isOutlier = missing > 0 || z >= late.alarmAt();
    if (isOutlier) {
      run.freshness().hurry();
      late.freshness().hurry();
    }
    int alarmsBefore = (int) alarms();
    boolean isRepeat = isOutlier && changePoints.isRepeat(state, at);
    if (!isRepeat && changePoints.isAlarmed(run, late, missing, z)) {
      if (surges.add(intervalNanos, beats, nowNanos) < SURGES_COMMON) {
        changePoints.forget();
      }
      changePoints.restart();
    }
    settle(run, late, nowNanos);
    steady.onGaps(1, (missing + 1) * intervalNanos, intervalNanos, nowNanos);
    if (missing > 0) {
      var counted =
          new RecentRuns.Run(lossClass(state[at + 3]), (int) missing, false, 1, alarmsBefore);
      steady.attribute(state, at, counted, missing >= RepeatedStalls.STALL, nowNanos);
    }
  }

  /** Counts an outage longer than {@code missing} beats, weighted by how frequent outages are. */
  void outage(long[] state, int at, long missing, long nowNanos) {
    long intervalNanos = EstimateLayout.interval(state, at);
    double earlier = outages.add(intervalNanos, beats, nowNanos);
    double weight = Math.min(1, (earlier - OUTAGES_RARE) / (OUTAGES_COMMON - OUTAGES_RARE));
    if (weight > 0) {
      LossRunSurvival run = runs(state[at + 3]);
      run.reached(missing, weight);
      run.freshness().hurry();
      if (run.freshness().isStale()) {
        refreshDue(nowNanos);
      }
    }
    steady.onGaps(1, nowNanos - EstimateLayout.last(state, at), intervalNanos, nowNanos);
    var counted =
        new RecentRuns.Run(
            lossClass(state[at + 3]),
            (int) missing,
            true,
            (float) Math.max(0, weight),
            (int) alarms());
    steady.attribute(state, at, counted, true, nowNanos);
  }

  private void refreshDue(long nowNanos) {
    restNanos = Long.MIN_VALUE;
    if (!pooled || nowNanos - pooledNanos >= POOL_NANOS) {
      pooled = true;
      pooledNanos = nowNanos;
      pool();
    }
    for (int c = 0; c < LOSS_CLASSES; c++) {
      LossRunSurvival run = runs[c];
      if (run != null) {
        run.settle();
      }
      if (run != null && run.freshness().isStale()) {
        run.decay(run.freshness().renew(nowNanos));
        run.refresh(firstPrior(c), allRuns);
      }
    }
    for (int c = 0; c < SPREAD_CLASSES; c++) {
      LatenessSurvival late = lateness[c];
      if (late != null) {
        late.settle();
      }
      if (late != null && late.freshness().isStale()) {
        late.decay(late.freshness().renew(nowNanos));
        late.refresh(latenessPrior);
      }
    }
  }

  /** Rebuilds all tables now. */
  public void refresh() {
    pool();
    if (unsteady != null) {
      unsteady.refresh();
    }
    for (int c = 0; c < LOSS_CLASSES; c++) {
      LossRunSurvival run = runs[c];
      if (run != null) {
        run.settle();
        run.refresh(firstPrior(c), allRuns);
      }
    }
    for (int c = 0; c < SPREAD_CLASSES; c++) {
      LatenessSurvival late = lateness[c];
      if (late != null) {
        late.refresh(latenessPrior);
      }
    }
  }

  private void pool() {
    poolRuns();
    poolLateness();
  }

  private void poolRuns() {
    allRuns.clear();
    if (steady != this) {
      allRuns.addCounts(steady.allRuns);
    }
    for (LossRunSurvival run : runs) {
      if (run != null) {
        allRuns.addCounts(run);
      }
    }
    allRuns.refresh(options.lossPrior(), options.continuationPrior());
  }

  private void poolLateness() {
    double all = LATENESS_WEIGHT;
    for (int b = 0; b < LatenessBins.BINS; b++) {
      latenessPrior[b] = LATENESS_WEIGHT * LatenessSurvival.normal(b);
      for (LatenessSurvival late : lateness) {
        if (late != null) {
          latenessPrior[b] += late.seen[b];
          all += late.seen[b];
        }
      }
    }
    for (int b = 0; b < LatenessBins.BINS; b++) {
      double normal = LATENESS_WEIGHT * LatenessSurvival.normal(b);
      latenessPrior[b] = normal + LATENESS_WEIGHT * latenessPrior[b] / all;
    }
  }

  /** Returns how often the cohort detected a change and discarded most of its history. */
  public long alarms() {
    return changePoints.alarms();
  }
}
