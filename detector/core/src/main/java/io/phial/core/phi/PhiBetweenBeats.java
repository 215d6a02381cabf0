package io.phial.core.phi;

/**
 * What phi is where P stands still: between the time by which a due beat has come, if it comes at
 * all, and the next due time.
 *
 * <p>There P stays at R(j), the share of runs of j missing beats. A threshold between two such
 * levels is first met shortly before the next beat is due: a whole interval later, with hardly a
 * mistake less. Statistics knows this of tests over a few discrete outcomes, and reaches the exact
 * size by a draw (randomised tests; Lehmann, Romano 2005, 3.2). So every gap has a level of its
 * own, drawn evenly between R(j) and R(j + 1). A threshold p is then reached at the start of the
 * plateau in so many gaps, and at the start of the next one in the others, that the share of
 * mistakes is p. No fixed deadline detects sooner on average with as few.
 *
 * <p>Phi stays continuous: it goes to the level and from it while P falls by the last {@value
 * #MARGIN} of a level. Where beats are so late that there is no plateau, where its level is not
 * known well, or where the next one is not far below, P is taken as it is.
 */
final class PhiBetweenBeats {
  private static final double MARGIN = 0.05;
  private static final double TOP = 1 + MARGIN;
  private static final double MIDDLE = 1 + MARGIN / 2;
  private static final double STEP_MAX = 0.5;
  private static final double STEP_BEFORE_MAX = 0.9;
  // A next level further down than this is drawn for no more.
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

  /** Phi where P is so many times R(window), from R(window + 1) to R(window). */
  double phi(long[] state, int at, long window, double left) {
    LossRunSurvival runs = cohort.runs(state[at + 3]);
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
   * The inverse of {@link #phi}: finds where P is when phi is -log10 of so many times R(window).
   * The answer is in {@link #window} and {@link #left}, for a deadline must not allocate.
   */
  void find(long[] state, int at, long window, double left) {
    this.window = window;
    this.left = left;
    LossRunSurvival runs = cohort.runs(state[at + 3]);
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

  /** The level of a gap; the same for all questions about it, for it is drawn by its start. */
  private static double level(long lastNanos, double bottom) {
    long hash = lastNanos * 0x9E37_79B9_7F4A_7C15L;
    hash = (hash ^ hash >>> 32) * 0xD6E8_FEB8_6659_FD93L;
    return bottom + (hash >>> 11) * 0x1p-53 * (TOP - bottom);
  }

  /** True when beats come so much in time that P stands still after j missing ones. */
  private boolean isFlat(long[] state, int at, LossRunSurvival runs, long j) {
    if (j == 0 || !runs.isKnown(j) || runs.step(j) > STEP_MAX) {
      return false;
    }
    double before = runs.step(j - 1);
    float interval = EstimateLayout.interval(state, at);
    float deviation = EstimateLayout.deviation(state, at);
    LatenessSurvival lateness = cohort.lateness(interval, deviation);
    double spread = interval / deviation;
    double end = lateness.at(0.5 * spread);
    double later = (lateness.at(QUARTER * spread) - end) / (lateness.at(-0.5 * spread) - end);
    return before <= STEP_BEFORE_MAX
        && later * (1 - before) <= (MIDDLE - 1) * before
        && later <= MARGIN * BOTTOM_MIN;
  }
}
