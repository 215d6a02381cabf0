package io.phial.core.phi;

import org.jspecify.annotations.Nullable;

/**
 * Detects when a cohort's statistics no longer hold because the network changed for many clients.
 *
 * <p>Uses a cumulative sum (Page 1954) over the cohort's beats. A beat adds 1 if it follows a lost
 * beat or is among the latest 1 in 100 of its class, and 2.5 if it is among the latest 1 in 2000.
 * Every beat subtracts 1.5 times the expected share of such outliers, plus 0.05. When the sum
 * exceeds {@value #ALARM}, the affected classes scale their history down to the number of beats in
 * the rise and count the outliers again.
 *
 * <p>With accurate tables, false alarms occur less than once in 10^10 beats. A shift of the whole
 * cohort is detected after about seven late beats.
 */
final class ChangePointDetector {
  private static final int ALARM = 15;
  private static final double SLACK = 0.05;
  private static final double FAR = 2.5;
  private static final double EXCESS = 1.5;
  private static final double BEATS_KEPT_MIN = 30;
  private static final int KEPT = 64;

  private final @Nullable LossRunSurvival[] runs = new LossRunSurvival[KEPT];
  private final @Nullable LatenessSurvival[] lateness = new LatenessSurvival[KEPT];
  private final long[] missing = new long[KEPT];
  private final double[] lag = new double[KEPT];
  private final boolean isShared;
  private long latestOutlierClient = -1;
  private int kept;
  private double sum;
  private double owed;
  private int unseen;
  private long beats;
  private long alarms;

  /** Creates a detector. Pass false for a cohort of one client, whose every change counts. */
  ChangePointDetector(boolean isShared) {
    this.isShared = isShared;
  }

  /**
   * Notes an outlier, and returns true if the previous one came from the same client. One client's
   * change says nothing about the others, so the caller must then skip {@link #isAlarmed}.
   */
  boolean isRepeat(long[] state, int at) {
    long client = EstimateLayout.identity(state, at);
    boolean isSame = isShared && client == latestOutlierClient;
    latestOutlierClient = client;
    return isSame;
  }

  /** Counts beats that were on time and did not follow a lost beat. */
  void usual(LossRunSurvival run, LatenessSurvival late, int number) {
    owed += number * (late.alarmShare() + run.first());
    unseen += number;
  }

  /** Applies the usual beats in one batch, which is safe because they only lower the sum. */
  private void settle() {
    sum -= EXCESS * owed + SLACK * unseen;
    beats += unseen;
    owed = 0;
    unseen = 0;
    floor();
  }

  private void floor() {
    if (sum <= 0) {
      sum = 0;
      beats = 0;
      kept = 0;
    }
  }

  boolean isAlarmed(LossRunSurvival run, LatenessSurvival late, long missed, double z) {
    settle();
    sum -= EXCESS * (late.alarmShare() + run.step(0)) + SLACK;
    beats++;
    if (missed > 0 || z >= late.alarmAt()) {
      sum += z >= late.farAt() ? FAR : 1;
      keep(run, late, missed, z);
    }
    floor();
    return sum > ALARM;
  }

  private void keep(LossRunSurvival run, LatenessSurvival late, long missed, double z) {
    if (kept < KEPT) {
      runs[kept] = run;
      lateness[kept] = late;
      missing[kept] = missed;
      lag[kept] = z;
      kept++;
    }
  }

  /** Scales down the history of the affected classes and counts the outliers again. */
  void forget() {
    alarms++;
    double most = Math.max(BEATS_KEPT_MIN, (double) beats);
    for (int i = 0; i < kept; i++) {
      LossRunSurvival run = runs[i];
      if (run != null && isFirst(runs, i)) {
        run.settle();
        run.decay(run.freshness().forget(most));
      }
      LatenessSurvival late = lateness[i];
      if (late != null && isFirst(lateness, i)) {
        late.settle();
        late.decay(late.freshness().forget(most));
      }
    }
    relearn();
  }

  /** Ends an alarm. */
  void restart() {
    sum = 0;
    beats = 0;
    kept = 0;
  }

  private static boolean isFirst(@Nullable Object[] tables, int i) {
    for (int j = 0; j < i; j++) {
      if (tables[j] == tables[i]) {
        return false;
      }
    }
    return true;
  }

  private void relearn() {
    for (int i = 0; i < kept; i++) {
      LossRunSurvival run = runs[i];
      LatenessSurvival late = lateness[i];
      if (run != null && late != null) {
        run.ended(missing[i]);
        late.arrived(lag[i]);
        run.freshness().spoil();
        late.freshness().spoil();
        run.settle();
        late.settle();
      }
    }
  }

  long alarms() {
    return alarms;
  }
}
