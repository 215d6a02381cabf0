package io.phial.core.member;

import static io.phial.core.Bounds.check;

/**
 * Predicts a cluster's detection times, error rates and bandwidth from its membership settings. The
 * simulator verifies these closed-form estimates.
 *
 * @param expectedUnreachableMillis mean time from a hang to UNREACHABLE at every other node, ms
 * @param expectedDeadMillis mean time from a hang to DEAD at every other node, ms; infinite for two
 *     nodes, where silence never leads to DEAD
 * @param mistakesPerYear how often per year, across the cluster, independent loss makes an observer
 *     suspect a healthy node (Chen, Toueg, Aguilera 2002). A vouch or refutation corrects each
 *     mistake within milliseconds
 * @param unreachablePerYearMax upper bound on how often such mistakes coincide and briefly make a
 *     healthy node UNREACHABLE; ignores vouches and refutations
 * @param bytesPerSecondPerNode steady-state traffic sent by one node, including headers and
 *     encryption
 */
public record PerformanceForecast(
    double expectedUnreachableMillis,
    double expectedDeadMillis,
    double mistakesPerYear,
    double unreachablePerYearMax,
    double bytesPerSecondPerNode) {
  private static final double MILLI = 1e6;

  /** How late a beat must be, in intervals, until its loss counts in full. */
  private static final double LATENESS = 0.1;

  /** Minimum assumed loss rate, even if no loss was observed. */
  private static final double LOSS_SEEN_MIN = 0.005;

  private static final double YEAR_SECONDS = 365.25 * 86_400;

  /**
   * Computes the forecast.
   *
   * @param nodes cluster size, 2 to {@link MemberOptions#NODES_MAX}
   * @param options the settings
   * @param loss share of datagrams lost, independently, 0 to 0.5
   * @throws IllegalArgumentException when a number is out of bounds
   */
  public static PerformanceForecast of(int nodes, MemberOptions options, double loss) {
    check(
        nodes >= 2 && nodes <= MemberOptions.NODES_MAX,
        "nodes",
        "2 to " + MemberOptions.NODES_MAX,
        nodes);
    check(loss >= 0 && loss <= 0.5, "loss", "0 to 0.5", loss);
    int observers = Math.min(nodes - 1, options.observers());
    double unreachable = unreachableNanos(observers, options, loss);
    double dead =
        nodes == 2
            ? Double.POSITIVE_INFINITY
            : Math.max(
                unreachable + options.stabilityNanos(),
                options.deadSilenceNanosMin() - ageNanos(options, loss) + lagNanos(options));
    double beatsPerYear = nodes * YEAR_SECONDS * 1e9 / options.intervalNanos();
    return new PerformanceForecast(
        unreachable / MILLI,
        dead / MILLI,
        beatsPerYear * observers * (1 - loss) * run(options.suspectPhi(), options, loss),
        beatsPerYear * agreed(observers, options, loss),
        bytes(nodes, observers, options));
  }

  private static double unreachableNanos(int observers, MemberOptions options, double loss) {
    double silence =
        Math.max(
            (double) options.unreachableSilenceNanosMin(),
            (missedBeats(observers, options, loss) + LATENESS) * options.intervalNanos()
                + options.latenessNanosMax());
    return silence - ageNanos(options, loss) + lagNanos(options);
  }

  /** Mean age of the last received beat when a node stops: half an interval, or more under loss. */
  private static double ageNanos(MemberOptions options, double loss) {
    return options.intervalNanos() * (0.5 + loss / (1 - loss));
  }

  /** Mean wait for the next tick. */
  private static double lagNanos(MemberOptions options) {
    return options.tickNanos() / 2.0;
  }

  /** How many beats in a row must be missing before observers accuse and their phi adds up. */
  private static int missedBeats(int observers, MemberOptions options, double loss) {
    return (int) Math.ceil(eachPhi(observers, options) / phiPerBeat(loss));
  }

  /** What each missing beat adds to phi. */
  private static double phiPerBeat(double loss) {
    return -Math.log10(Math.max(loss, LOSS_SEEN_MIN));
  }

  /** The phi that each observer in a minimal quorum must reach. */
  private static double eachPhi(int observers, MemberOptions options) {
    return Math.max(options.suspectPhi(), options.unreachablePhi() / NodeJudge.needed(observers));
  }

  /** Probability of losing enough consecutive beats for an observer to reach this phi. */
  private static double run(double phi, MemberOptions options, double loss) {
    int beats = (int) Math.ceil(1.0 * options.suspectSilenceNanosMin() / options.intervalNanos());
    double sum = 0;
    double before = 0;
    while (before < 1) {
      double enough = enough(phi, beats, Math.max(loss, LOSS_SEEN_MIN));
      sum += (enough - before) * Math.pow(loss, beats);
      before = enough;
      beats++;
    }
    return sum;
  }

  /**
   * Fraction of gaps in which this many missed beats reach phi. If the threshold lies between two
   * plateaus, a random draw decides (see docs/how-it-works/phi.md).
   */
  private static double enough(double phi, int beats, double loss) {
    double threshold = Math.pow(10, -phi) / Math.pow(loss, beats);
    return Math.max(0, Math.min(1, (threshold - loss) / (1 - loss)));
  }

  /**
   * Probability that a quorum of accusations overlaps. An accusation lasts while its observer
   * misses beats, and longer if the retraction is lost.
   */
  private static double agreed(int observers, MemberOptions options, double loss) {
    double silent = Math.min(1, run(eachPhi(observers, options), options, loss) * (1 + loss));
    double some = 0;
    for (int k = NodeJudge.needed(observers); k <= observers; k++) {
      some += choose(observers, k) * Math.pow(silent, k) * Math.pow(1 - silent, observers - k);
    }
    return some;
  }

  private static double choose(int n, int k) {
    double result = 1;
    for (int i = 1; i <= k; i++) {
      result *= (double) (n - k + i) / i;
    }
    return result;
  }

  private static double bytes(int nodes, int observers, MemberOptions options) {
    double beats = 1e9 / options.intervalNanos() * observers;
    // Peers that send beats here but get none back receive occasional echoes.
    double oneSided = Math.max(0, 1 - (double) observers / (nodes - 1));
    double echoes = beats * oneSided / MemberOptions.ECHO_BEATS;
    double digests = 1e9 / options.syncNanos();
    double beat = oneSided * FrameSizes.BEAT_WITHOUT_ECHO + (1 - oneSided) * FrameSizes.BEAT;
    return beats * (beat + FrameSizes.AROUND_DATAGRAM)
        + (echoes + digests) * (FrameSizes.ECHO + FrameSizes.AROUND_DATAGRAM);
  }
}
