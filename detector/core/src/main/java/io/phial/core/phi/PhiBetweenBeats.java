package io.phial.core.phi;

/**
 * Computes phi on the plateaus of P. A plateau starts when a due beat is almost certainly lost and
 * ends at the next due time.
 *
 * <p>On a plateau, P stays at R(j), the probability of j lost beats in a row. A threshold between
 * two such levels would only be reached shortly before the next beat is due. That costs a whole
 * interval and avoids almost no false suspicions. Statistical tests with discrete outcomes solve
 * the same problem by randomisation (Lehmann, Romano 2005, 3.2). Each gap therefore gets its own
 * level, drawn uniformly between R(j) and R(j + 1). Some gaps reach a threshold p at the start of
 * this plateau and the rest at the start of the next, so the false suspicion rate is p. No fixed
 * deadline with that rate detects sooner on average.
 *
 * <p>Phi stays continuous: it moves to and from the drawn level while P is within a fraction
 * {@value #MARGIN} of a plateau. P is used unchanged if jitter leaves no plateau, the level is
 * uncertain, or the next level is close.
 */
final class PhiBetweenBeats {
  private static final double MARGIN = 0.05;
  private static final double TOP = 1 + MARGIN;
  private static final double MIDDLE = 1 + MARGIN / 2;
  private static final double STEP_MAX = 0.8;
  private static final double STEP_BEFORE_MAX = 0.9;
  // Limits how far below R(j) the drawn level can be.
  private static final double BOTTOM_MIN = 0.01;
  private static final double QUARTER = 0.25;

  private final CohortStatistics cohort;

  /** The window of the last {@link #find}. */
  long window;

  /** P at the last {@link #find}, in units of R(window). */
  double left;

  PhiBetweenBeats(CohortStatistics cohort) {
    this.cohort = cohort;
  }

  /** Returns phi for P = left * R(window), where P is between R(window + 1) and R(window). */
  double phi(long[] state, int at, long window, double left) {
    LossRunSurvival runs = cohort.of(state[at + 3]).runs(state[at + 3]);
    double step = runs.step(window);
    boolean isNext = left <= TOP * step;
    long j = isNext ? window + 1 : window;
    double part = isNext ? left / step : left;
    double bottom = bottom(runs, j);
    if (part <= bottom || !isFlat(state, at, runs, j)) {
      return Math.max(0, runs.phi(window) - Log10.of(left));
    }
    double level = level(state[at], bottom);
    double drawn = level;
    if (part > MIDDLE) {
      drawn += (TOP - level) * (part - MIDDLE) / (TOP - MIDDLE);
    } else if (part < TOP * bottom) {
      drawn = bottom + (level - bottom) * (part - bottom) / (MARGIN * bottom);
    }
    return Math.max(0, runs.phi(j) - Math.log10(drawn));
  }

  /**
   * Inverts {@link #phi}: finds P for phi = -log10(left * R(window)). Stores the result in {@link
   * #window} and {@link #left} to avoid allocating.
   */
  void find(long[] state, int at, long window, double left) {
    this.window = window;
    this.left = left;
    LossRunSurvival runs = cohort.of(state[at + 3]).runs(state[at + 3]);
    double step = runs.step(window);
    boolean isNext = left <= TOP * step;
    long j = isNext ? window + 1 : window;
    double drawn = isNext ? left / step : left;
    double bottom = bottom(runs, j);
    if (drawn <= bottom || !isFlat(state, at, runs, j)) {
      return;
    }
    double level = level(state[at], bottom);
    if (drawn > level) {
      this.window = j - 1;
      double part = MIDDLE + (drawn - level) / (TOP - level) * (TOP - MIDDLE);
      this.left = part * runs.step(j - 1);
    } else {
      this.window = j;
      this.left = bottom + (drawn - bottom) / (level - bottom) * MARGIN * bottom;
    }
  }

  /** Where the next level's margin begins, in units of R(j). */
  private static double bottom(LossRunSurvival runs, long j) {
    return TOP * Math.max(BOTTOM_MIN, runs.step(j));
  }

  /** Derives a gap's level from a hash of its start time, so repeated calls agree. */
  private static double level(long lastNanos, double bottom) {
    long hash = lastNanos * 0x9E37_79B9_7F4A_7C15L;
    hash = (hash ^ hash >>> 32) * 0xD6E8_FEB8_6659_FD93L;
    return bottom + (hash >>> 11) * 0x1p-53 * (TOP - bottom);
  }

  /** True if beats are punctual enough for P to have a plateau after j lost beats. */
  private boolean isFlat(long[] state, int at, LossRunSurvival runs, long j) {
    if (j == 0 || !runs.isKnown(j) || runs.step(j) > STEP_MAX) {
      return false;
    }
    double before = runs.step(j - 1);
    float interval = EstimateLayout.interval(state, at);
    float deviation = EstimateLayout.deviation(state, at);
    LatenessSurvival lateness = cohort.of(state[at + 3]).lateness(interval, deviation);
    double spread = interval / deviation;
    double end = lateness.at(0.5 * spread);
    double later = (lateness.at(QUARTER * spread) - end) / (lateness.at(-0.5 * spread) - end);
    return before <= STEP_BEFORE_MAX
        && later * (1 - before) <= (MIDDLE - 1) * before
        && later <= MARGIN * BOTTOM_MIN;
  }
}
