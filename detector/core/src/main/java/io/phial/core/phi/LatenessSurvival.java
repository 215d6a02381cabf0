package io.phial.core.phi;

/**
 * The survival function S(z) of lateness for one class of clients, with z in units of each client's
 * deviation.
 *
 * <p>This is a product-limit estimate over {@link LatenessBins}. The prior is half a normal
 * distribution and half the cohort's pooled data. Where data is sparse, the hazards shrink towards
 * a Pareto tail whose exponent comes from Hill's estimator (Hill 1975). S is linear within a bin,
 * so neither S nor its inverse needs a logarithm.
 */
final class LatenessSurvival {
  private static final int BINS = LatenessBins.BINS;
  private static final double PRIOR_SIGMA = 1.25;
  private static final double TAIL_SHARE = 0.03;
  private static final double TAIL_COUNT = 10;
  private static final double TAIL_WEIGHT = 4;
  // The prior Pareto exponent. 4 gives a heavier tail than any healthy LAN has.
  private static final double EXPONENT_PRIOR = 4;
  private static final double ALARM_SHARE = 0.01;
  private static final double FAR_SHARE = 5e-4;
  private static final double HAZARD_MIN = 1e-5;
  private static final double HAZARD_MAX = 0.99;

  /** Bin widths in log(|z| + 1), the scale on which a Pareto tail has a constant hazard. */
  private static final double[] LOG_WIDTH = logWidth();

  private static final double[] NORMAL = normal();

  final double[] seen = new double[BINS];
  private final double[] survival = new double[BINS + 1];
  private final double[] atRisk = new double[BINS + 1];
  private final TableRebuildPolicy freshness;
  private double alarmAt;
  private float alarmAtZ;
  private double alarmShare;
  private double farAt;
  private int usual;
  private int usualMax;
  private boolean calm;

  LatenessSurvival(TableRebuildPolicy freshness, double[] prior) {
    this.freshness = freshness;
    refresh(prior);
  }

  private static double[] logWidth() {
    double[] width = new double[BINS];
    for (int b = 0; b < BINS; b++) {
      double from = Math.abs(LatenessBins.edge(b)) + 1;
      double to = Math.abs(LatenessBins.edge(b + 1)) + 1;
      width[b] = Math.abs(Math.log(to / from));
    }
    return width;
  }

  private static double[] normal() {
    double[] mass = new double[BINS];
    for (int b = 0; b < BINS; b++) {
      double from = b == 0 ? 1 : NormalDistribution.survival(LatenessBins.edge(b) / PRIOR_SIGMA);
      double to =
          b == BINS - 1 ? 0 : NormalDistribution.survival(LatenessBins.edge(b + 1) / PRIOR_SIGMA);
      mass[b] = Math.max(0, from - to);
    }
    return mass;
  }

  /** Returns a bin's probability under the normal prior. */
  static double normal(int bin) {
    return NORMAL[bin];
  }

  /** Counts a beat with lateness z. */
  void arrived(double z) {
    seen[LatenessBins.bin(z)]++;
    freshness.counted(1);
    settle();
  }

  /** True if the lateness is below the outlier threshold. */
  boolean isUsual(float z) {
    return z < alarmAtZ;
  }

  /** True if there is enough data to count only a sample of the usual beats. */
  boolean isCalm() {
    return calm;
  }

  /** Counts usual beats with lateness z. Returns whether {@link #settle} is due. */
  boolean usual(float z, int beats) {
    seen[LatenessBins.bin(z)] += beats;
    usual += beats;
    return usual >= usualMax;
  }

  /** Counts the usual beats towards the next rebuild. */
  void settle() {
    freshness.counted(usual);
    usual = 0;
    usualMax = freshness.left();
    calm = freshness.isCalm();
  }

  TableRebuildPolicy freshness() {
    return freshness;
  }

  /** Multiplies all counts. */
  void decay(double factor) {
    usualMax = freshness.left();
    calm = freshness.isCalm();
    for (int b = 0; b < BINS; b++) {
      seen[b] *= factor;
    }
  }

  /** Rebuilds the table from the counts and a prior in arrivals per bin. */
  void refresh(double[] prior) {
    for (int b = BINS - 1; b >= 0; b--) {
      atRisk[b] = atRisk[b + 1] + seen[b] + prior[b];
    }
    int tail = tailStart();
    double exponent = tailExponent(tail, prior);
    survival[0] = 1;
    for (int b = 0; b < BINS; b++) {
      double weight = b < tail ? 0 : TAIL_WEIGHT;
      double step = exponent * LOG_WIDTH[b];
      double events = seen[b] + prior[b] + weight * step / (1 + step / 2);
      double risk = atRisk[b] + weight + 1e-3;
      double hazard = Math.max(HAZARD_MIN, Math.min(HAZARD_MAX, events / risk));
      survival[b + 1] = survival[b] * (1 - hazard);
    }
    int late = LatenessBins.ZERO;
    while (late < BINS && survival[late] > ALARM_SHARE) {
      late++;
    }
    alarmAt = LatenessBins.edge(late);
    alarmAtZ = (float) alarmAt;
    alarmShare = survival[late];
    while (late < BINS && survival[late] > FAR_SHARE) {
      late++;
    }
    farAt = LatenessBins.edge(late);
  }

  /** A lateness that about one beat in a hundred reaches. */
  double alarmAt() {
    return alarmAt;
  }

  /** A lateness that about one beat in two thousand reaches. */
  double farAt() {
    return farAt;
  }

  /** The share of beats expected at {@link #alarmAt} or later. */
  double alarmShare() {
    return alarmShare;
  }

  private int tailStart() {
    double least = Math.max(TAIL_SHARE * atRisk[0], TAIL_COUNT);
    int b = LatenessBins.ZERO;
    while (b < BINS && atRisk[b] > least) {
      b++;
    }
    return b;
  }

  private double tailExponent(int tail, double[] prior) {
    double events = TAIL_WEIGHT * EXPONENT_PRIOR;
    double risk = TAIL_WEIGHT;
    for (int b = tail; b < BINS; b++) {
      events += seen[b] + prior[b];
      risk += (atRisk[b] - seen[b] / 2) * LOG_WIDTH[b];
    }
    return events / risk;
  }

  /** S(z): 1 far below the due time, never rising, never 0. */
  double at(double z) {
    if (z <= LatenessBins.Z_MIN) {
      return 1;
    }
    // How far z lies from the edge of its bin that is nearer to 0, read off the bits.
    long away = LatenessBins.away(z);
    double part = LatenessBins.part(away);
    int steps = LatenessBins.steps(away);
    int near = z >= 0 ? LatenessBins.ZERO + steps : LatenessBins.ZERO - steps;
    int far = z >= 0 ? near + 1 : near - 1;
    return far > BINS ? survival[BINS] : survival[near] + part * (survival[far] - survival[near]);
  }

  /** The z at which S is the given value: the inverse of {@link #at}. */
  double inverse(double value) {
    int low = 0;
    int high = BINS;
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      if (survival[middle] > value) {
        low = middle;
      } else {
        high = middle;
      }
    }
    double part = (survival[low] - value) / (survival[low] - survival[high]);
    double from = LatenessBins.edge(low);
    return from + Math.max(0, Math.min(1, part)) * (LatenessBins.edge(high) - from);
  }
}
