package io.phial.core.phi;

/**
 * The survival function R(m) of loss runs for one class of clients: the probability of losing m or
 * more beats in a row.
 *
 * <p>This is a product-limit estimate (Kaplan and Meier 1958). R(m) is the product of the steps
 * r(j), the fraction of runs that continue from j-1 to j. Steps with little data shrink towards a
 * prior. Beyond the table, the tail is geometric. Values are stored as -log10 R(m) to avoid
 * underflow.
 */
final class LossRunSurvival {
  /** Steps in the table. */
  static final int STEPS = 48;

  private static final double FIRST_WEIGHT = 40;
  private static final double STEP_WEIGHT = 20;
  private static final double TAIL_WEIGHT = 4;

  /**
   * Safety margin on the first step, in standard deviations. On a good network this step determines
   * phi but rests on few losses: five in 75,000 beats is also consistent with one in 10,000. An
   * underestimate would make all clients suspect together when the network changes.
   */
  private static final double FIRST_DEVIATIONS = 1.2;

  private static final double KNOWN_RUNS = 10;
  private static final double STEP_MIN = 1e-6;
  private static final double STEP_MAX = 0.98;

  private final double[] ended = new double[STEPS + 1];
  private final double[] censored = new double[STEPS + 1];
  private final double[] step = new double[STEPS + 1];
  private final double[] phi = new double[STEPS + 1];
  private final double[] reached = new double[STEPS + 2];
  private final TableRebuildPolicy freshness;

  // Usual beats since the last settle(). A separate counter costs only one int addition per beat.
  private int usual;
  private int usualMax;
  private boolean calm;

  LossRunSurvival(TableRebuildPolicy freshness) {
    this.freshness = freshness;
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
    for (int j = 0; j <= STEPS; j++) {
      ended[j] += other.ended[j];
      censored[j] += other.censored[j];
    }
  }

  void clear() {
    java.util.Arrays.fill(ended, 0);
    java.util.Arrays.fill(censored, 0);
  }

  /** Counts a run of exactly this many lost beats, usually 0. */
  void ended(long run) {
    ended[(int) Math.min(run, STEPS)]++;
    freshness.counted(1);
    settle();
  }

  /** Counts a censored run of at least this many lost beats. */
  void reached(long run, double weight) {
    censored[(int) Math.min(run, STEPS)] += weight;
    freshness.counted(1);
    settle();
  }

  TableRebuildPolicy freshness() {
    return freshness;
  }

  void decay(double factor) {
    usualMax = freshness.left();
    calm = freshness.isCalm();
    for (int j = 0; j <= STEPS; j++) {
      ended[j] *= factor;
      censored[j] *= factor;
    }
  }

  /** Rebuilds the table when there is no other class to learn from. */
  void refresh(double firstPrior, double stepPrior) {
    double tail = tailStep(stepPrior);
    for (int j = 0; j < STEPS; j++) {
      rebuild(j, j == 0 ? firstPrior : tail);
    }
    step[STEPS] = clamp(tail);
  }

  /** Rebuilds the table, using the pooled classes as the prior for all steps after the first. */
  void refresh(double firstPrior, LossRunSurvival pool) {
    tailStep(0);
    for (int j = 0; j < STEPS; j++) {
      rebuild(j, j == 0 ? firstPrior : pool.step[j]);
    }
    step[STEPS] = pool.step[STEPS];
  }

  private void rebuild(int j, double prior) {
    double weight = j == 0 ? FIRST_WEIGHT : STEP_WEIGHT;
    double gone = reached[j + 1] + weight * prior;
    if (j == 0) {
      gone += FIRST_DEVIATIONS * Math.sqrt(reached[1]);
    }
    step[j] = clamp(gone / (gone + ended[j] + weight * (1 - prior)));
    phi[j + 1] = phi[j] - Math.log10(step[j]);
  }

  private double tailStep(double stepPrior) {
    for (int j = STEPS; j >= 0; j--) {
      reached[j] = reached[j + 1] + ended[j] + censored[j];
    }
    double gone = TAIL_WEIGHT * stepPrior;
    double all = TAIL_WEIGHT;
    for (int j = 1; j < STEPS; j++) {
      gone += reached[j + 1];
      all += reached[j + 1] + ended[j];
    }
    return gone / all;
  }

  private static double clamp(double step) {
    return Math.max(STEP_MIN, Math.min(STEP_MAX, step));
  }

  /** {@link #step} of 0. */
  double first() {
    return step[0];
  }

  /** The share of runs of m missing beats that go on to m + 1. */
  double step(long m) {
    return step[(int) Math.min(m, STEPS)];
  }

  /** True when enough runs of m missing beats were seen to know R(m) within a third or so. */
  boolean isKnown(long m) {
    return m < STEPS && reached[(int) m] >= KNOWN_RUNS;
  }

  /** -log10 R(m); 0 for m = 0, rising, finite. */
  double phi(long m) {
    return m <= STEPS ? phi[(int) m] : phi[STEPS] - (m - STEPS) * Math.log10(step[STEPS]);
  }

  /** The last m with -log10 R(m) below a threshold above 0. */
  long lastBelow(double threshold) {
    if (phi[STEPS] < threshold) {
      double beyond = (threshold - phi[STEPS]) / -Math.log10(step[STEPS]);
      return STEPS + (long) Math.min(Long.MAX_VALUE / 2.0, Math.max(1, Math.ceil(beyond))) - 1;
    }
    int m = 0;
    while (phi[m + 1] < threshold) {
      m++;
    }
    return m;
  }
}
