package io.phial.core.registry;

/**
 * Throttles DEAD verdicts when many clients fall silent together.
 *
 * <p>A detector counts the live and SUSPECT clients of one group, a zone or a cohort. One beat in
 * 10^phi causes a false suspicion. With n clients and w intervals between SUSPECT and DEAD, chance
 * alone explains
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
 * <p>Clients that keep failing and returning do not delay the verdicts of those that do not. In a
 * group of several tenants, one that alone explains the silence delays only its own clients.
 */
final class CommonCauseDetector {
  /** The tenants of a mixed group are counted by hash. Two that share a counter count as one. */
  private static final int TENANTS = 256;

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

  /** The share of live clients that are suspected by chance. */
  private final double mistakenShare;

  private final int[] silentByTenant;
  private int living;
  private int silent;

  /** The silent clients that came back from another silence a short while ago. */
  private int relapsed;

  private boolean isSlowed;
  private long nextNanos;
  private boolean isReturning;
  private long returnedNanos;
  private boolean hasLostCrowd;
  private long crowdNanos;

  CommonCauseDetector(double suspectPhi, boolean mixesTenants) {
    mistakenShare = Math.pow(10, -suspectPhi);
    silentByTenant = new int[mixesTenants ? TENANTS : 1];
  }

  /** Adds a client that is neither DEAD nor LEFT, or removes it. */
  void countLiving(int change) {
    living += change;
  }

  /** Counts a living client as SUSPECT, or ends that. */
  void countSilent(int tenantHash, boolean hasRelapsed, int change) {
    silent += change;
    silentByTenant[tenantHash & (silentByTenant.length - 1)] += change;
    relapsed += hasRelapsed ? change : 0;
    isSlowed &= silent > 0;
  }

  /** Whether the group has enough clients to ever be throttled. */
  boolean isLarge() {
    return living > SILENT_MIN;
  }

  /** Returns how many silent clients chance can explain, assuming equal intervals. */
  private double bound(double intervals) {
    double mu = FACTOR * living * intervals * mistakenShare;
    return SILENT_MIN + mu + DEVIATIONS * Math.sqrt(mu);
  }

  /** A client that has lost its connection or its node has become SUSPECT. */
  void onLost(double intervals, long nowNanos) {
    if (silent > bound(intervals)) {
      hasLostCrowd = true;
      crowdNanos = nowNanos;
    }
  }

  /** Whether a client was lost since this time, while more were silent than chance explains. */
  boolean hasLostCrowdSince(long nanos) {
    return hasLostCrowd && crowdNanos - nanos >= 0;
  }

  /** Whether other kinds of clients than this silent one explain why so many are silent. */
  boolean isExempt(int tenantHash, boolean hasRelapsed) {
    int largest = 0;
    for (int count : silentByTenant) {
      largest = Math.max(largest, count);
    }
    double bound = bound(1);
    int own = silentByTenant[tenantHash & (silentByTenant.length - 1)];
    boolean isOtherTenant = silent - largest <= bound && own < largest;
    int steady = silent - relapsed;
    boolean isAmongFewSteady = steady <= bound && steady < relapsed && !hasRelapsed;
    return silent > bound / 2 && (isOtherTenant || isAmongFewSteady);
  }

  /**
   * Starts or ends the throttling, and returns true if it has just started.
   *
   * @param intervals number of a client's intervals between SUSPECT and DEAD
   * @param returnNanos time that many clients need to reconnect; 0 if its connection did not close
   */
  boolean update(double intervals, long returnNanos, long nowNanos) {
    boolean before = isSlowed;
    isSlowed = silent > bound(intervals) / (before ? 2 : 1);
    if (before || !isSlowed) {
      return false;
    }
    nextNanos = nowNanos;
    isReturning = true;
    returnedNanos = nowNanos + returnNanos;
    return true;
  }

  /** Returns whether a silent client may be declared DEAD now, and counts it against the rate. */
  boolean tryConvict(long nowNanos) {
    // Keep waiting even when only a few clients have yet to reconnect.
    isReturning &= returnedNanos - nowNanos > 0;
    if (isReturning || (isSlowed && nextNanos - nowNanos > 0)) {
      return false;
    }
    if (isSlowed) {
      long from = nowNanos - HOLD_NANOS_MAX;
      nextNanos =
          (nextNanos - from > 0 ? nextNanos : from) + (long) (SECOND_NANOS / deadPerSecond());
    }
    return true;
  }

  private double deadPerSecond() {
    return Math.max(DEAD_PER_SECOND_MIN, DEAD_SHARE_PER_SECOND * living);
  }

  /** Returns when to look at a postponed verdict again. */
  long retryNanos() {
    double nanos = SECOND_NANOS * silent / deadPerSecond() / LOOKS_PER_DEATH;
    return (long) Math.max(HOLD_NANOS_MIN, Math.min(HOLD_NANOS_MAX, nanos));
  }

  boolean isSlowed() {
    return isSlowed;
  }

  /** Returns the numbers of a throttled group, whose clients {@code who} describes. */
  String describe(String who) {
    return silent
        + " of "
        + living
        + " "
        + who
        + " are silent, so DEAD verdicts are limited to "
        + Math.max(1, Math.round(deadPerSecond()))
        + " per second";
  }
}
