package io.phial.core.phi;

import java.util.Arrays;

/**
 * The survival function R(m) of loss runs for one class of clients: the probability of missing m or
 * more beats in a row.
 *
 * <p>This is a product-limit estimate (Kaplan and Meier 1958) over bins of run lengths. The first
 * {@value #EXACT} lengths have a bin each. Then there are four bins per doubling up to 4,096, and a
 * geometric tail. Bins with little data shrink towards a prior, which is far too light for the rare
 * long runs of real networks. R therefore never falls below the unshrunk estimate, less one run: a
 * single long run may be a fluke, but two are evidence. Values are stored as -log10 R(m) to avoid
 * underflow.
 */
final class LossRunSurvival {
  private static final int EXACT = 16;
  private static final int BINS = 48;
  private static final long[] START = starts();

  private static final double FIRST_WEIGHT = 40;
  private static final double STEP_WEIGHT = 20;
  private static final double TAIL_WEIGHT = 4;
  private static final double OFF_SCHEDULE_PRIOR_WEIGHT = 2;

  /** A beat that is later than this share of an interval has left its schedule. */
  private static final double OFF_SCHEDULE = 1 / 8.0;

  private static final double OFF_SCHEDULE_WEIGHT_MAX = 4;

  /**
   * Safety margin on the first step, in standard deviations. On a good network this step determines
   * phi but rests on few losses: five in 75,000 beats is also consistent with one in 10,000. An
   * underestimate would make all clients suspect together when the network changes.
   */
  private static final double FIRST_DEVIATIONS = 1.2;

  private static final double KNOWN_RUNS = 10;
  private static final double STEP_MIN = 1e-6;
  private static final double STEP_MAX = 0.98;

  private final double[] ended = new double[BINS + 1];
  private final double[] censored = new double[BINS + 1];
  private final double[] offSchedule = new double[BINS + 1];
  private final double[] reached = new double[BINS + 2];
  // The probability of one more missing beat, and its negative logarithm.
  private final double[] step = new double[BINS + 1];
  private final double[] slope = new double[BINS + 1];
  private final double[] phi = new double[BINS + 1];
  private final double[] offScheduleFactor = new double[BINS + 1];
  private final TableRebuildPolicy freshness;

  // Usual beats since the last settle(). A separate counter costs only one int addition per beat.
  private int usual;
  private int usualMax;
  private boolean calm;

  LossRunSurvival(TableRebuildPolicy freshness) {
    this.freshness = freshness;
  }

  private static long[] starts() {
    long[] start = new long[BINS + 2];
    for (int j = 1; j < start.length; j++) {
      start[j] = j <= EXACT ? j : start[j - 1] + Long.highestOneBit(start[j - 1]) / 4;
    }
    return start;
  }

  private static int bin(long run) {
    if (run < EXACT) {
      return (int) run;
    }
    int shift = Long.SIZE - 3 - Long.numberOfLeadingZeros(run);
    return Math.min(BINS, 4 * (shift + 1) + (int) (run >> shift));
  }

  /** True if there is enough data to count only a sample of the usual beats. */
  boolean isCalm() {
    return calm;
  }

  /** Counts beats that followed no loss. Returns whether {@link #settle} is due. */
  boolean usual(int beats) {
    usual += beats;
    return usual >= usualMax;
  }

  /** Adds the pending usual beats to the counts. */
  void settle() {
    ended[0] += usual;
    freshness.counted(usual);
    usual = 0;
    usualMax = freshness.left();
    calm = freshness.isCalm();
  }

  void addCounts(LossRunSurvival other) {
    other.settle();
    for (int j = 0; j <= BINS; j++) {
      ended[j] += other.ended[j];
      censored[j] += other.censored[j];
      offSchedule[j] += other.offSchedule[j];
    }
  }

  void clear() {
    Arrays.fill(ended, 0);
    Arrays.fill(censored, 0);
    Arrays.fill(offSchedule, 0);
  }

  /** Counts a run of exactly this many missing beats, usually 0. */
  void ended(long run) {
    ended[bin(run)]++;
    freshness.counted(1);
    settle();
  }

  /**
   * Notes how late the beat after a run of 1 or more was. Call it in addition to {@link #ended}.
   *
   * @param intervals the lateness in intervals, -1/2 to 1/2
   */
  void returned(long run, double intervals) {
    if (intervals > OFF_SCHEDULE) {
      // With this weight, S* stays at 1 up to a lateness that all returning beats share.
      offSchedule[bin(run)] += 1 / Math.max(1 / OFF_SCHEDULE_WEIGHT_MAX, 0.5 - intervals);
    }
  }

  /** Counts a censored run of at least this many missing beats. */
  void reached(long run, double weight) {
    censored[bin(run)] += weight;
    freshness.counted(1);
    settle();
  }

  /** Adds to the count of a run, or takes from it if the weight is negative. */
  void correct(long run, boolean isCensored, double weight) {
    double[] counts = isCensored ? censored : ended;
    counts[bin(run)] = Math.max(0, counts[bin(run)] + weight);
    offSchedule[bin(run)] =
        Math.min(offSchedule[bin(run)], OFF_SCHEDULE_WEIGHT_MAX * ended[bin(run)]);
    freshness.spoil();
  }

  TableRebuildPolicy freshness() {
    return freshness;
  }

  void decay(double factor) {
    usualMax = freshness.left();
    calm = freshness.isCalm();
    for (int j = 0; j <= BINS; j++) {
      ended[j] *= factor;
      censored[j] *= factor;
      offSchedule[j] *= factor;
    }
  }

  /** Rebuilds the table when there is no other class to learn from. */
  void refresh(double firstPrior, double stepPrior) {
    sumReached();
    Arrays.fill(step, Math.min(STEP_MAX, tailStep(stepPrior)));
    rebuild(firstPrior, step);
    for (int j = 1; j <= BINS; j++) {
      rebuildOffSchedule(j, offScheduleFactor[j - 1]);
    }
  }

  /** Rebuilds the table, using the pooled classes as the prior for all steps after the first. */
  void refresh(double firstPrior, LossRunSurvival pool) {
    sumReached();
    rebuild(firstPrior, pool.step);
    for (int j = 1; j <= BINS; j++) {
      rebuildOffSchedule(j, pool.offScheduleFactor[j]);
    }
  }

  private void rebuildOffSchedule(int j, double prior) {
    offScheduleFactor[j] =
        (offSchedule[j] + OFF_SCHEDULE_PRIOR_WEIGHT * prior)
            / (ended[j] + OFF_SCHEDULE_PRIOR_WEIGHT);
  }

  private void rebuild(double firstPrior, double[] stepPriors) {
    // The unshrunk estimate of R at the start of the bin, as a multiple of the final one.
    double seen = 1;
    for (int j = 0; j < BINS; j++) {
      double passed = reached[j + 1];
      double survival = shrunk(j, j == 0 ? firstPrior : stepPriors[j]);
      seen = passed > 1 ? seen * passed / (passed + ended[j]) : 0;
      if (passed > 1) {
        survival = Math.max(survival, seen * (passed - 1) / passed);
      }
      survival = Math.min(STEP_MAX, survival);
      seen /= survival;
      setStep(j, width(j) == 1 ? survival : Math.pow(survival, 1 / width(j)));
      phi[j + 1] = phi[j] + width(j) * slope[j];
    }
    setStep(BINS, stepPriors[BINS]);
  }

  /** Returns the share of runs that pass through a bin, shrunk towards the prior. */
  private double shrunk(int j, double stepPrior) {
    double weight = j == 0 ? FIRST_WEIGHT : STEP_WEIGHT;
    double passed = reached[j + 1] + (j == 0 ? FIRST_DEVIATIONS * Math.sqrt(reached[1]) : 0);
    double prior = width(j) == 1 ? stepPrior : Math.pow(stepPrior, width(j));
    double share = (passed + weight * prior) / (passed + ended[j] + weight);
    // Far out in the tail, the prior of a wide bin underflows.
    return Math.max(Double.MIN_NORMAL, share);
  }

  private static double width(int j) {
    return (double) (START[j + 1] - START[j]);
  }

  private void setStep(int j, double value) {
    step[j] = Math.max(STEP_MIN, value);
    slope[j] = -Math.log10(step[j]);
  }

  private void sumReached() {
    for (int j = BINS; j >= 0; j--) {
      reached[j] = reached[j + 1] + ended[j] + censored[j];
    }
  }

  /** Estimates one probability for all runs to go on. */
  private double tailStep(double stepPrior) {
    double passed = TAIL_WEIGHT * stepPrior;
    double all = TAIL_WEIGHT;
    for (int j = 1; j < BINS; j++) {
      passed += width(j) * reached[j + 1];
      all += width(j) * reached[j + 1] + ended[j];
    }
    return passed / all;
  }

  /** {@link #step} of 0. */
  double first() {
    return step[0];
  }

  /** The share of runs of m missing beats that go on to m + 1. */
  double step(long m) {
    return step[bin(m)];
  }

  /**
   * Returns a factor u for the beats that end a run of m. At x intervals after their due time, a
   * share of at least u (1/2 - x) is still to come. It is 0 for senders that keep their schedule, a
   * little above 1 if beats return at any moment, and at most {@value #OFF_SCHEDULE_WEIGHT_MAX}.
   */
  double offSchedule(long m) {
    return offScheduleFactor[bin(m)];
  }

  /** True when enough runs of m missing beats were seen to know R(m) within a third or so. */
  boolean isKnown(long m) {
    return m < EXACT && reached[(int) m] >= KNOWN_RUNS;
  }

  /** -log10 R(m); 0 for m = 0, rising, finite. */
  double phi(long m) {
    int j = bin(m);
    return phi[j] + (m - START[j]) * slope[j];
  }

  /** The last m with -log10 R(m) below a threshold above 0. */
  long lastBelow(double threshold) {
    int j = 0;
    while (j < BINS && phi[j + 1] < threshold) {
      j++;
    }
    if (j < EXACT) {
      return j;
    }
    double width = j < BINS ? width(j) : Long.MAX_VALUE / 2.0;
    double steps = Math.ceil((threshold - phi[j]) / slope[j]);
    return START[j] + (long) Math.max(1, Math.min(width, steps)) - 1;
  }
}
