package io.phial.core.phi;

/**
 * Detects that the stalls in a cohort keep hitting the same clients.
 *
 * <p>If stalls hit all clients alike, and a share p of them has stalled so far, the next stall is a
 * repeat with probability p. If some clients are sick, it is a repeat with a probability of about
 * {@value #REPEATS}. A cumulative sum (Page 1954) of the log-likelihood ratio decides between the
 * two. Once most clients have stalled, a repeat says nothing, and a new round begins.
 */
final class RepeatedStalls {
  /** A run of this many missing beats is a stall. */
  static final int STALL = 3;

  private static final double REPEATS = 0.9;
  private static final double MOST = 0.75;

  /** Chance alone reaches this sum less than once in 100,000 stalls. */
  private static final double ALARM = Math.log(1e5);

  /** One sick client says little about the others. The rest of its evidence counts only for it. */
  private static final double EACH_MAX = ALARM / 4;

  /** One burst of loss can cause several stalls. Those within this time count once. */
  private static final long EPISODE_INTERVALS = 30;

  /** The cohort's size is averaged over one to two of these periods. */
  private static final long SIZE_INTERVALS = 100;

  private int round = 1;
  private int stalled;
  private double sum;

  // The gaps of all clients since fromNanos, added up. Divided by that time, they give the size.
  private double gapsNanos;
  private long fromNanos;

  /** Counts this many gaps of about this length, which ended now or a moment ago. */
  void onGaps(int number, long gapNanos, long intervalNanos, long nowNanos) {
    long periodNanos = SIZE_INTERVALS * intervalNanos;
    if (gapsNanos == 0) {
      fromNanos = nowNanos - intervalNanos;
    } else if (nowNanos - fromNanos > 2 * periodNanos) {
      gapsNanos *= (double) periodNanos / (nowNanos - fromNanos);
      fromNanos = nowNanos - periodNanos;
    }
    gapsNanos += (double) number * Math.min(gapNanos, periodNanos);
  }

  /** Counts a stall. Returns true if it is a repeat, and chance does not explain the repeats. */
  boolean isAlarmed(RecentRuns.Client client, long intervalNanos, long nowNanos) {
    double share = stalled * (double) Math.max(1, nowNanos - fromNanos) / gapsNanos;
    if (share >= MOST) {
      round++;
      stalled = 0;
      share = 0;
      sum = 0;
    }
    if (client.round != round) {
      sum = Math.max(0, sum + Math.log((1 - REPEATS) / (1 - share)));
      stalled++;
      client.round = round;
      client.evidence = 0;
      client.stalledNanos = nowNanos;
    }
    if (nowNanos - client.stalledNanos < EPISODE_INTERVALS * intervalNanos) {
      return false;
    }
    double counted = Math.min(client.evidence, EACH_MAX);
    client.evidence += Math.log(REPEATS / share);
    client.stalledNanos = nowNanos;
    sum = Math.min(2 * ALARM, sum + Math.min(client.evidence, EACH_MAX) - counted);
    return sum + Math.max(0, client.evidence - EACH_MAX) >= ALARM;
  }
}
