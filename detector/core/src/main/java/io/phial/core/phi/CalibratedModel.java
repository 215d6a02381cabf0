package io.phial.core.phi;

/**
 * An arrival model calibrated so that threshold phi causes one false suspicion per 10^phi beats.
 *
 * <p>The model divides a silence into windows of one interval, centred on the due times. Let E be
 * the next due time, D the interval and s the client's deviation. An instant t lies in window k =
 * round((t - E) / D) at z = (t - E - kD) / s. The probability that a live client is still silent at
 * t is
 *
 * <pre>  P = R(k) * (r + (1 - r) * S*(z)),   r = R(k+1) / R(k)</pre>
 *
 * R and S* are the survival functions of loss runs and of lateness for the client's classes in its
 * cohort. S* is rescaled to fall from 1 to 0 across the window, so P is continuous and never rises.
 * If beats tend to return off schedule after k windows, S* stays above a straight line instead (see
 * {@link LossRunSurvival#offSchedule}). Learning and evaluation use the same windows. Phi is -log10
 * P, except on plateaus (see {@link PhiBetweenBeats}). A beat needs no logarithm, phi needs one,
 * and a deadline needs at most one exponential.
 */
public final class CalibratedModel implements ArrivalModel {
  private static final double LN10 = Math.log(10);
  // Keeps 10^-phi within the range of normal doubles.
  private static final double PHI_PLAIN_MAX = 290;
  private static final double FIRST_DEVIATION = 0.1;
  // A silence that lasts this many times as long as its deadline is an outage.
  private static final long OUTAGE_FACTOR = 3;
  // A silence above both of these limits is an outage too. Otherwise clients that keep going down
  // could raise the deadlines of their cohort without limit.
  private static final long LEARNED_WINDOWS_MAX = 128;
  private static final long LEARNED_NANOS_MAX = 30_000_000_000L;
  private static final float Z_EARLY = (float) LatenessBins.Z_MIN;
  // Caps deadlines at 73 years, for any threshold and interval.
  private static final long SILENCE_NANOS_MAX = Long.MAX_VALUE / 4;

  private final PhiOptions options;
  private final CohortStatistics cohort;
  private final EstimateUpdater schedule;
  private final PhiBetweenBeats plateau;
  private final long timingAtRest;
  private double lastThreshold = Double.NaN;
  private double lastSurvival;

  /** Creates a model over a cohort. */
  public CalibratedModel(PhiOptions options, CohortStatistics cohort) {
    this.options = options;
    this.cohort = cohort;
    this.schedule = new EstimateUpdater(options);
    this.plateau = new PhiBetweenBeats(cohort);
    this.timingAtRest = EstimateLayout.timing(0, (float) options.deviationNanosMin());
  }

  @Override
  public void start(long[] state, int at, long intervalNanos, long nowNanos) {
    long interval = inRange(intervalNanos);
    EstimateLayout.last(state, at, nowNanos);
    EstimateLayout.interval(state, at, interval);
    EstimateLayout.timing(state, at, 0, schedule.bounded(FIRST_DEVIATION * interval, interval));
    EstimateLayout.counts(state, at, 0, 0, 0);
    EstimateLayout.unphased(state, at, true);
  }

  @Override
  public void changeInterval(long[] state, int at, long intervalNanos, long nowNanos) {
    long interval = inRange(intervalNanos);
    double ratio = (double) interval / EstimateLayout.interval(state, at);
    double deviation = schedule.bounded(EstimateLayout.deviation(state, at) * ratio, interval);
    EstimateLayout.last(state, at, nowNanos);
    EstimateLayout.interval(state, at, interval);
    EstimateLayout.timing(state, at, 0, deviation);
    EstimateLayout.marks(state, at, 0);
    EstimateLayout.unphased(state, at, true);
  }

  /** Replaces an interval that was just detected with a longer one, and keeps the deviation. */
  public static void revertInterval(long[] state, int at, long intervalNanos) {
    EstimateLayout.interval(state, at, inRange(intervalNanos));
    EstimateLayout.marks(state, at, 0);
  }

  /**
   * Fast path of {@link #onArrival} for a client at rest, where only the arrival time changes. Most
   * beats take this path.
   *
   * @return false if nothing changed and the caller must use {@link #onArrival}
   */
  public boolean onArrivalAtRest(long[] state, int at, long nowNanos) {
    long interval = state[at + 1];
    long late = nowNanos - state[at] - interval;
    if (isAtRest(state, at) && cohort.isSkipped(interval, late)) {
      state[at] = nowNanos;
      return true;
    }
    return false;
  }

  /**
   * A client is at rest when its beats have long been punctual and none was lost. A beat within the
   * minimum deviation of its due time then changes only the last arrival time.
   */
  private boolean isAtRest(long[] state, int at) {
    return state[at + 2] == timingAtRest && state[at + 3] == EstimateLayout.WITHOUT_LOSS;
  }

  /**
   * Returns how late the next beat may be and still qualify for {@link #onArrivalAtRest}, or {@link
   * Long#MIN_VALUE} if it cannot. Valid until the state or the cohort changes.
   */
  long restNanos(long[] state, int at) {
    return isAtRest(state, at) ? cohort.restNanos(state[at + 1]) : Long.MIN_VALUE;
  }

  @Override
  public void onArrival(long[] state, int at, long nowNanos, int beats, boolean learn) {
    long timing = state[at + 2];
    long interval = EstimateLayout.interval(state[at + 1]);
    float late = (float) (nowNanos - state[at] - interval);
    float past = late - EstimateLayout.base(timing);
    float length = (float) interval;
    boolean usual = Math.abs(past) < 0.25f * length && beats <= 1;
    if (usual && learn && (state[at + 3] & EstimateLayout.MARKS) == 0) {
      // The common case: one beat, about when it was due.
      float deviation = EstimateLayout.deviation(timing);
      CohortStatistics peers = cohort.of(state[at + 3]);
      LossRunSurvival runs = peers.runs(state[at + 3]);
      LatenessSurvival lateness = peers.lateness(length, deviation);
      float z = past / deviation;
      if (lateness.isUsual(z)) {
        peers.usual(runs, lateness, z, interval, nowNanos);
      } else {
        peers.arrived(state, at, 0, past, nowNanos);
      }
      schedule.usual(state, at, nowNanos, late, past, 0.5f * length);
      if (isAtRest(state, at)) {
        peers.rests(runs, lateness, interval);
      }
    } else {
      onOther(state, at, nowNanos, beats, learn);
    }
  }

  private void onOther(long[] state, int at, long nowNanos, int beats, boolean learn) {
    if (EstimateLayout.isUnphased(state, at)) {
      EstimateLayout.unphased(state, at, false);
      if (nowNanos - EstimateLayout.last(state, at) < 0) {
        // The beat arrived before the end of an announced silence.
        EstimateLayout.last(state, at, nowNanos);
      }
      schedule.anchor(state, at, nowNanos, 0);
      return;
    }
    long interval = EstimateLayout.interval(state, at);
    long window = window(pastDue(state, at, nowNanos), interval);
    double phi = cohort.of(state[at + 3]).runs(state[at + 3]).phi(window);
    if (IntervalChangeDetector.isFoundOut(state, at, nowNanos, beats, window, phi)) {
      schedule.follow(state, at, nowNanos);
      if (window > 0 && beats <= 0) {
        // Without sequence numbers, heavy loss can pass for a longer interval.
        cohort.separate(state, at);
      }
    } else if (nowNanos - EstimateLayout.last(state, at) < EstimateUpdater.BURST * interval) {
      // A burst from a draining queue is one event, already counted with its first beat.
      onQueued(state, at, nowNanos, beats);
    } else if (!learn) {
      learnMistake(state, at, nowNanos, window);
      onQueued(state, at, nowNanos, beats);
    } else {
      learnGap(state, at, nowNanos, window);
      schedule.learn(state, at, nowNanos, window, beats);
    }
  }

  @Override
  public void onQueued(long[] state, int at, long nowNanos, int beats) {
    schedule.queued(state, at, nowNanos, beats);
  }

  private void learnGap(long[] state, int at, long nowNanos, long window) {
    long interval = EstimateLayout.interval(state, at);
    long lateNanos = pastDue(state, at, nowNanos) - window * interval;
    if (window > learnedWindowsMax(interval)) {
      cohort.of(state[at + 3]).outage(state, at, learnedWindowsMax(interval), nowNanos);
    } else {
      cohort.of(state[at + 3]).arrived(state, at, window, (double) lateNanos, nowNanos);
    }
  }

  private static long learnedWindowsMax(long interval) {
    return Math.max(LEARNED_WINDOWS_MAX, LEARNED_NANOS_MAX / interval);
  }

  /**
   * Handles a gap that ended while the client was suspected. If it ended soon, it was a false
   * suspicion and the cohort counts it in full. Otherwise the estimated tail would keep shrinking.
   * A much longer gap is an outage. Rare outages are ignored, and frequent ones count as censored
   * observations.
   */
  private void learnMistake(long[] state, int at, long nowNanos, long window) {
    long interval = EstimateLayout.interval(state, at);
    long lastNanos = EstimateLayout.last(state, at);
    long allowed = deadlineNanos(state, at, options.learnPhi()) - lastNanos;
    long limit =
        Math.max(OUTAGE_FACTOR * allowed, allowed + EstimateUpdater.OUTAGE_INTERVALS * interval);
    if (nowNanos - lastNanos <= limit) {
      learnGap(state, at, nowNanos, window);
    } else {
      long reached = window(pastDue(state, at, lastNanos + limit), interval);
      cohort
          .of(state[at + 3])
          .outage(state, at, Math.min(reached, learnedWindowsMax(interval)), nowNanos);
    }
  }

  /** Returns whether the next beat is so far from due that phi is 0 in any cohort. */
  public static boolean isEarly(long[] state, int at, long nowNanos) {
    long silence = nowNanos - state[at];
    long timing = state[at + 2];
    long late = silence - EstimateLayout.interval(state[at + 1]);
    return late - EstimateLayout.base(timing) <= Z_EARLY * EstimateLayout.deviation(timing);
  }

  /**
   * Returns a silence up to which {@link #isEarly} holds, until the interval or timing changes.
   * Leaves a margin of one deviation for float rounding.
   */
  static long earlyNanos(long[] state, int at) {
    long timing = state[at + 2];
    float late = EstimateLayout.base(timing) + (Z_EARLY - 1) * EstimateLayout.deviation(timing);
    return EstimateLayout.interval(state[at + 1]) + (long) late;
  }

  @Override
  public double phi(long[] state, int at, long nowNanos) {
    if (isEarly(state, at, nowNanos)) {
      return 0;
    }
    long silence = nowNanos - state[at];
    return silence <= 0 ? 0 : phiAfter(state, at, silence);
  }

  private double phiAfter(long[] state, int at, long silence) {
    long interval = EstimateLayout.interval(state, at);
    float deviation = EstimateLayout.deviation(state, at);
    long base = base(state, at);
    long past = silence - interval - base;
    long half = interval >>> 1;
    if (past < interval - half) {
      return phiAroundDue(state, at, interval, past, deviation);
    }
    long window = window(past, interval);
    LatenessSurvival lateness = cohort.of(state[at + 3]).lateness((float) interval, deviation);
    double perDeviation = 1.0 / deviation;
    double start = lateness.at(-half * perDeviation);
    double end = lateness.at((interval - half) * perDeviation);
    double survival = lateness.at((past - window * interval) * perDeviation);
    LossRunSurvival runs = cohort.of(state[at + 3]).runs(state[at + 3]);
    double intervalsLeft = 0.5 - (double) (past - window * interval) / interval;
    double offSchedule = runs.offSchedule(window) * intervalsLeft;
    double share = clamp(Math.max((survival - end) / (start - end), offSchedule), 0, 1);
    double step = runs.step(window);
    return plateau.phi(state, at, window, step + (1 - step) * share);
  }

  /** Computes phi in the first window, which starts at the last beat and has no lost beats. */
  private double phiAroundDue(long[] state, int at, long interval, long past, float deviation) {
    LatenessSurvival lateness = cohort.of(state[at + 3]).lateness((float) interval, deviation);
    double perDeviation = 1.0 / deviation;
    double start = lateness.at(-(interval + base(state, at)) * perDeviation);
    double end = lateness.at((interval - (interval >>> 1)) * perDeviation);
    double survival = lateness.at(past * perDeviation);
    // 1 - P is usually small, so a short series gives the logarithm.
    double gone = (start - survival) / (start - end);
    double step = cohort.of(state[at + 3]).runs(state[at + 3]).first();
    double dead = (1 - step) * gone;
    if (dead < Log10.SMALL) {
      return dead <= 0 ? 0 : Log10.minusOfRest(dead);
    }
    return plateau.phi(state, at, 0, step + (1 - step) * clamp(1 - gone, 0, 1));
  }

  @Override
  public long deadlineNanos(long[] state, int at, double threshold) {
    if (!(threshold > 0)) {
      return EstimateLayout.last(state, at);
    }
    long interval = EstimateLayout.interval(state, at);
    LossRunSurvival runs = cohort.of(state[at + 3]).runs(state[at + 3]);
    long window = runs.lastBelow(threshold);
    if (window + 2 > SILENCE_NANOS_MAX / interval) {
      return EstimateLayout.last(state, at) + SILENCE_NANOS_MAX;
    }
    plateau.find(state, at, window, survival(threshold - runs.phi(window)));
    window = plateau.window;
    double step = runs.step(window);
    double share = clamp((plateau.left - step) / (1 - step), 0, 1);
    long late = lateNanos(state, at, window, share);
    long silence = base(state, at) + (window + 1) * interval + late;
    return EstimateLayout.last(state, at) + Math.max(0, silence);
  }

  /** Returns the offset from the window's due time at which S* falls to {@code share}. */
  private long lateNanos(long[] state, int at, long window, double share) {
    long interval = EstimateLayout.interval(state, at);
    float deviation = EstimateLayout.deviation(state, at);
    long half = interval >>> 1;
    LatenessSurvival lateness = cohort.of(state[at + 3]).lateness((float) interval, deviation);
    double perDeviation = 1.0 / deviation;
    long before = window == 0 ? interval + base(state, at) : half;
    double start = lateness.at(-before * perDeviation);
    double end = lateness.at((interval - half) * perDeviation);
    double late = lateness.inverse(end + share * (start - end)) * deviation;
    double offSchedule = cohort.of(state[at + 3]).runs(state[at + 3]).offSchedule(window);
    if (offSchedule > share) {
      late = Math.max(late, (0.5 - share / offSchedule) * interval);
    }
    return (long) Math.ceil(Math.min(late, (double) (interval - half)));
  }

  /** Returns 10^-phi. Caches the last result, because most calls use the same threshold. */
  private double survival(double phi) {
    if (phi != lastThreshold) {
      lastThreshold = phi;
      lastSurvival = Math.exp(-Math.min(phi, PHI_PLAIN_MAX) * LN10);
    }
    return lastSurvival;
  }

  /** Returns how overdue the next beat is, in nanoseconds; negative if it is not due yet. */
  private static long pastDue(long[] state, int at, long nowNanos) {
    long silence = Math.max(0, nowNanos - EstimateLayout.last(state, at));
    return silence - EstimateLayout.interval(state, at) - base(state, at);
  }

  private static long base(long[] state, int at) {
    return (long) Math.max(0, EstimateLayout.lead(state, at));
  }

  private static long window(long past, long interval) {
    return Math.max(0, Math.floorDiv(past + (interval >>> 1), interval));
  }

  @Override
  public void shift(long[] state, int at, long laterNanos) {
    EstimateLayout.last(state, at, EstimateLayout.last(state, at) + laterNanos);
  }

  @Override
  public double beatsMissed(long[] state, int at, long nowNanos) {
    long late = pastDue(state, at, nowNanos) - (long) EstimateLayout.deviation(state, at);
    return Math.max(0, Math.floorDiv(late, EstimateLayout.interval(state, at)) + 1);
  }

  @Override
  public double lossRate(long[] state, int at) {
    return EstimateLayout.loss(state, at);
  }

  @Override
  public long lastArrivalNanos(long[] state, int at) {
    return EstimateLayout.last(state, at);
  }

  @Override
  public long intervalNanos(long[] state, int at) {
    return EstimateLayout.interval(state, at);
  }

  @Override
  public boolean isFoundOut(long[] state, int at) {
    return EstimateLayout.isFoundOut(state, at);
  }

  @Override
  public byte[] exported(long[] state, int at) {
    return EstimateCodec.written(state, at);
  }

  @Override
  public boolean restore(long[] state, int at, byte[] exported, long nowNanos) {
    return EstimateCodec.read(exported, state, at, nowNanos);
  }

  private static long inRange(long intervalNanos) {
    return Math.max(INTERVAL_NANOS_MIN, Math.min(INTERVAL_NANOS_MAX, intervalNanos));
  }

  private static double clamp(double value, double min, double max) {
    return Math.max(min, Math.min(max, value));
  }
}
