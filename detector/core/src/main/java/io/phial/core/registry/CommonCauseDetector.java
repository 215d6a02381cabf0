package io.phial.core.registry;

import java.util.Arrays;

/**
 * Throttles DEAD verdicts when many clients fall silent together.
 *
 * <p>The detector counts live and SUSPECT clients per group. A client's group is its zone, or its
 * cohort if the zone is missing or too small. One beat in 10^phi causes a false suspicion. With n
 * clients and w intervals between SUSPECT and DEAD, chance alone explains
 *
 * <pre>  mu = FACTOR * n * w * 10^-phi</pre>
 *
 * silent clients at a time. The count is Poisson distributed and rarely exceeds {@code SILENT_MIN +
 * mu + DEVIATIONS * sqrt(mu)}. Above that bound, a fault in the network or this node is more
 * likely. The group's DEAD verdicts are then rate-limited until the count falls to half the bound.
 * The Kubernetes node controller treats zones similarly. SUSPECT is never delayed. If the clients'
 * connections closed together, DEAD verdicts first pause entirely, because many clients need longer
 * to reconnect than one.
 *
 * <p>Holds {@value #GROUPS} groups. All operations take constant time.
 */
final class CommonCauseDetector {
  /** The number of groups. Cohorts come first, followed by zones starting at zone 1. */
  static final int GROUPS = CohortModels.COUNT + ZoneNumbers.ZONES_MAX;

  private static final double SECOND_NANOS = 1e9;
  // Bounds of the retry delay for a postponed verdict. The maximum also caps how much unused rate
  // can accumulate.
  private static final long HOLD_NANOS_MIN = 20_000_000L;
  private static final long HOLD_NANOS_MAX = 2_000_000_000L;
  private static final int LOOKS_PER_DEATH = 4;

  // This many silent clients never throttle a group. It is about twice what one host runs.
  private static final int SILENT_MIN = 10;
  // A network may be this many times worse than its calibration says.
  private static final double FACTOR = 3;
  // The margin above the expected number of silent clients, in standard deviations.
  private static final double DEVIATIONS = 4;
  // A throttled group still declares this share of its clients DEAD per second.
  private static final double DEAD_SHARE_PER_SECOND = 0.01;
  private static final double DEAD_PER_SECOND_MIN = 1;

  // Per group: the share of live clients that are suspected by chance.
  private final double[] mistakenShare = new double[GROUPS];
  private final int[] living = new int[GROUPS];
  private final int[] silent = new int[GROUPS];
  private final boolean[] slowed = new boolean[GROUPS];
  private final long[] nextNanos = new long[GROUPS];
  private final boolean[] returning = new boolean[GROUPS];
  private final long[] returnedNanos = new long[GROUPS];

  private long episodes;
  private long heldBack;

  CommonCauseDetector(double suspectPhi) {
    Arrays.fill(mistakenShare, Math.pow(10, -suspectPhi));
  }

  /** Cohorts use their profile's threshold. Zones mix profiles and use the default profile's. */
  CommonCauseDetector(Profiles profiles) {
    this(profiles.of(0).suspectPhi());
    for (int cohort = 0; cohort < CohortModels.COUNT; cohort++) {
      mistakenShare[cohort] =
          Math.pow(10, -profiles.of(RowFlags.profileOfCohort(cohort)).suspectPhi());
    }
  }

  static int ofZone(int zone) {
    return CohortModels.COUNT + zone - 1;
  }

  /** Adds a client to its groups' counts or removes it; {@code zone} is 0 for none. */
  void count(int cohort, int zone, Verdict verdict, int change) {
    boolean isSilent = verdict == Verdict.SUSPECT;
    if (!isSilent && verdict != Verdict.ALIVE && verdict != Verdict.UNKNOWN) {
      return;
    }
    count(cohort, isSilent, change);
    if (zone != 0) {
      count(ofZone(zone), isSilent, change);
    }
  }

  private void count(int group, boolean isSilent, int change) {
    living[group] += change;
    silent[group] += isSilent ? change : 0;
    slowed[group] &= silent[group] > 0;
  }

  /** Returns how many silent clients chance can explain, assuming equal intervals. */
  double bound(int group, double intervals) {
    double mu = FACTOR * living[group] * intervals * mistakenShare[group];
    return SILENT_MIN + mu + DEVIATIONS * Math.sqrt(mu);
  }

  /** Whether more clients of a group are silent than chance explains. */
  boolean isCrowd(int group, double intervals) {
    return silent[group] > bound(group, intervals);
  }

  /** Updates and returns whether a group is throttled. */
  private boolean isSlowed(int group, double intervals, long nowNanos) {
    double bound = bound(group, intervals);
    boolean before = slowed[group];
    boolean now = silent[group] > (before ? bound / 2 : bound);
    if (now && !before) {
      episodes++;
      nextNanos[group] = nowNanos;
    }
    slowed[group] = now;
    return now;
  }

  /** Returns the client's zone if that is large enough, otherwise its cohort. */
  int group(int cohort, int zone) {
    return zone != 0 && living[ofZone(zone)] > SILENT_MIN ? ofZone(zone) : cohort;
  }

  /**
   * Decides whether a silent client may be declared DEAD now.
   *
   * @param zone its zone, 0 for none
   * @param intervals number of its intervals between SUSPECT and DEAD
   * @param returnNanos time that many clients need to reconnect; 0 if its connection did not close
   * @return 0 if it may, otherwise the retry delay
   */
  long delayNanos(int cohort, int zone, double intervals, long returnNanos, long nowNanos) {
    int group = group(cohort, zone);
    long before = episodes;
    boolean isSlowed = isSlowed(group, intervals, nowNanos);
    if (episodes > before) {
      returning[group] = true;
      returnedNanos[group] = nowNanos + returnNanos;
    }
    // Keep waiting even when only a few clients have yet to reconnect.
    returning[group] &= returnedNanos[group] - nowNanos > 0;
    if (returning[group]) {
      return held(group);
    }
    if (!isSlowed) {
      return 0;
    }
    if (nextNanos[group] - nowNanos > 0) {
      return held(group);
    }
    spend(group, nowNanos);
    return 0;
  }

  private void spend(int group, long nowNanos) {
    long from = nowNanos - HOLD_NANOS_MAX;
    long next = nextNanos[group] - from > 0 ? nextNanos[group] : from;
    nextNanos[group] = next + (long) (SECOND_NANOS / deadPerSecond(group));
  }

  private double deadPerSecond(int group) {
    return Math.max(DEAD_PER_SECOND_MIN, DEAD_SHARE_PER_SECOND * living[group]);
  }

  /** Counts a postponed verdict, and returns when to look at it again. */
  long held(int group) {
    heldBack++;
    double nanos = SECOND_NANOS * silent[group] / deadPerSecond(group) / LOOKS_PER_DEATH;
    return (long) Math.max(HOLD_NANOS_MIN, Math.min(HOLD_NANOS_MAX, nanos));
  }

  /** Returns the suffix for a silent client's reason; empty unless its group is throttled. */
  String reason(int cohort, int zone, String zoneName) {
    int group = group(cohort, zone);
    return slowed[group]
        ? "; a common cause is likely: "
            + silent[group]
            + " of "
            + living[group]
            + (group == cohort
                ? " clients with the same profile and transport"
                : " in zone " + zoneName)
            + " are silent, so DEAD verdicts are limited to "
            + Math.max(1, Math.round(deadPerSecond(group)))
            + " per second"
        : "";
  }

  /** Returns how often throttling started for a group. */
  long episodes() {
    return episodes;
  }

  /** Returns how often a DEAD verdict was postponed. */
  long heldBack() {
    return heldBack;
  }
}
