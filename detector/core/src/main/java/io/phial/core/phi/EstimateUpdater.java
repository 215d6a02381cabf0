package io.phial.core.phi;

/**
 * Updates a client's schedule, deviation and loss rate on each arrival.
 *
 * <p>Due times come from a schedule of offsets (Chen, Toueg, Aguilera 2002, NFD-E). The base is
 * max(mean offset, last offset) (Tomsic et al. 2015, 2W-FD). The lead is the mean offset minus the
 * last offset. With decay a, a beat that arrives e after the mean leaves a lead of -(1-a)e. Only
 * the lead is stored, so there is no absolute offset that could overflow or drift.
 */
final class EstimateUpdater {
  /** A gap shorter than this fraction of the interval comes from a draining queue. */
  static final double BURST = 0.25;

  /** Caps the effect of one gap, in intervals. A suspicion that lasts longer is an outage. */
  static final int OUTAGE_INTERVALS = 3;

  private static final double TIMING_DECAY = 1 / 32.0;
  /*
   * The lower of the two rates selects the loss class. The gap rate counts a burst of any length
   * once, and the loss rate changes slowly, so a few bursts do not change the class.
   */
  private static final double GAPS_DECAY = 1 / 512.0;
  private static final double LOSS_DECAY = 1 / 1024.0;
  private static final double LEAD_MAX = 0.75;
  /*
   * The deviation rises faster than it falls, and each residual is capped at RESIDUAL_MAX
   * deviations. After a shift it doubles with each beat, while a single outlier has a limited
   * effect. The exact factors do not matter, because the class statistics calibrate the result.
   */
  private static final double RISE_DECAY = 1 / 8.0;
  private static final double RESIDUAL_MAX = 12;

  /** The decay during warm-up, 1/(n + 2); 0 afterwards. */
  private static final float[] FIRST_DECAY = firstDecay();

  /** After this many beats, the loss rates use their steady-state decay. */
  private static final int LOSS_SETTLED = EstimateLayout.COUNT_MAX;

  private final boolean anchored;
  private final double deviationMin;
  private final float deviationFloor;

  EstimateUpdater(PhiOptions options) {
    anchored = options.anchored();
    deviationMin = options.deviationNanosMin();
    deviationFloor = (float) deviationMin;
  }

  private static float[] firstDecay() {
    float[] decay = new float[EstimateLayout.COUNT_MAX + 1];
    for (int n = 0; n < EstimateLayout.COUNT_MAX; n++) {
      decay[n] = 1f / (n + 2);
    }
    return decay;
  }

  /** Clamps a deviation between the minimum and half an interval. */
  double bounded(double deviation, long interval) {
    double half = interval / 2.0;
    return Math.min(half, Math.max(deviation, deviationMin));
  }

  /**
   * Fast path of {@link #learn} for a single beat without marks. Uses floats and only predictable
   * branches, because the dependency chain from the old state to the new one dominates the cost.
   *
   * @param late time since the last arrival, minus one interval
   * @param past time since the due time
   * @param half half an interval
   */
  void usual(long[] state, int at, long nowNanos, float late, float past, float half) {
    long counts = state[at + 3];
    long timing = state[at + 2];
    int count = EstimateLayout.count(counts);
    float first = FIRST_DECAY[count];
    float decay = first > (float) TIMING_DECAY ? first : (float) TIMING_DECAY;
    float rise = first > (float) RISE_DECAY ? first : (float) RISE_DECAY;
    float deviation = EstimateLayout.deviation(timing);
    float lead = EstimateLayout.lead(timing);
    float error = late - lead;
    float size = Math.abs(past);
    if (size > (float) RESIDUAL_MAX * deviation) {
      size = (float) RESIDUAL_MAX * deviation;
    }
    float off = size - deviation;
    // Selects the rising or falling decay without a branch, because the sign is unpredictable.
    float change = 0.5f * (rise + decay) * off + 0.5f * (rise - decay) * Math.abs(off);
    float newDeviation = deviation + change;
    float floor = deviationFloor < half ? deviationFloor : half;
    if (newDeviation <= floor) {
      newDeviation = floor;
    } else if (newDeviation > half) {
      newDeviation = half;
    }
    float newLead = anchored ? lead + decay * error : (decay - 1) * error;
    if (newDeviation == deviationFloor && Math.abs(error) <= floor && 2 * floor <= half) {
      // Differences below the minimum deviation do not matter: the client is at rest.
      newLead = 0;
    } else if (newLead > (float) LEAD_MAX * newDeviation) {
      newLead = (float) LEAD_MAX * newDeviation;
    }
    state[at] = nowNanos;
    state[at + 2] = EstimateLayout.timing(newLead, newDeviation);
    if (count >= LOSS_SETTLED) {
      state[at + 3] = EstimateLayout.withoutLoss(counts);
    } else {
      learnLoss(state, at, 1, 0);
    }
  }

  /** Learns from a gap that ended in the given window. */
  void learn(long[] state, int at, long nowNanos, long window, int beats) {
    long interval = EstimateLayout.interval(state, at);
    double lead = EstimateLayout.lead(state, at);
    double decay = Math.max(TIMING_DECAY, FIRST_DECAY[EstimateLayout.count(state, at)]);
    long gap = nowNanos - EstimateLayout.last(state, at);
    long advanced = beats > 0 ? beats : window + 1;
    double limit = (double) OUTAGE_INTERVALS * interval;
    double error = gap - (double) advanced * interval - lead;
    double residual = gap - Math.max(0, lead) - (window + 1) * (double) interval;
    move(state, at, nowNanos, residual, Math.max(-limit, Math.min(limit, error)), decay);
    learnLoss(state, at, advanced, window);
  }

  private void move(
      long[] state, int at, long nowNanos, double residual, double error, double decay) {
    double deviation = EstimateLayout.deviation(state, at);
    double half = EstimateLayout.interval(state, at) * 0.5;
    double size = Math.min(Math.abs(residual), RESIDUAL_MAX * deviation);
    double change = (size - deviation) * (size > deviation ? Math.max(decay, RISE_DECAY) : decay);
    double newDeviation = Math.min(half, Math.max(deviation + change, deviationMin));
    double newLead =
        anchored ? EstimateLayout.lead(state, at) + decay * error : -(1 - decay) * error;
    state[at] = nowNanos;
    EstimateLayout.timing(state, at, Math.min(newLead, LEAD_MAX * newDeviation), newDeviation);
  }

  private static void learnLoss(long[] state, int at, long advanced, long window) {
    int count = EstimateLayout.count(state, at);
    double decay = Math.max(GAPS_DECAY, FIRST_DECAY[count]);
    double lossDecay = Math.max(LOSS_DECAY, FIRST_DECAY[count]);
    double loss = EstimateLayout.loss(state, at);
    double gaps = EstimateLayout.gapsWithLoss(state, at);
    double keep = 1 - lossDecay;
    for (int n = 1; n < advanced && n <= OUTAGE_INTERVALS; n++) {
      keep *= 1 - lossDecay;
    }
    double lost = 1 - 1.0 / advanced;
    double missing = window > 0 ? 1 : 0;
    long marks = EstimateLayout.marks(state, at);
    double newLoss = lost + keep * (loss - lost);
    double change =
        EstimateLayout.isUnsteady(state[at + 3])
            ? -1.0 / EstimateLayout.SHARE_MAX
            : decay * (missing - gaps);
    EstimateLayout.counts(state, at, newLoss, gaps + change, count + 1);
    EstimateLayout.marks(state, at, marks);
  }

  /** Advances the schedule without learning from the arrival. */
  void queued(long[] state, int at, long nowNanos, int beats) {
    double lead = EstimateLayout.lead(state, at);
    if (anchored) {
      anchor(state, at, nowNanos, lead);
      return;
    }
    long interval = EstimateLayout.interval(state, at);
    double gap = nowNanos - EstimateLayout.last(state, at);
    // The mean offset stays where it was unless the sender's schedule itself has moved.
    double kept = lead - (gap - (double) Math.max(1, beats) * interval);
    anchor(state, at, nowNanos, beats > 0 && Math.abs(kept) <= interval / 2.0 ? kept : 0);
  }

  /** Sets the last arrival to now, with the given lead. */
  void anchor(long[] state, int at, long nowNanos, double lead) {
    if (nowNanos - EstimateLayout.last(state, at) > 0) {
      EstimateLayout.last(state, at, nowNanos);
    }
    double deviation = EstimateLayout.deviation(state, at);
    EstimateLayout.timing(state, at, Math.min(lead, LEAD_MAX * deviation), deviation);
  }

  /** Adopts a detected interval. Keeps the deviation, because the network has not changed. */
  void follow(long[] state, int at, long nowNanos) {
    long interval = EstimateLayout.interval(state, at);
    double deviation = bounded(EstimateLayout.deviation(state, at), interval);
    EstimateLayout.timing(state, at, 0, deviation);
    EstimateLayout.last(state, at, nowNanos);
  }
}
