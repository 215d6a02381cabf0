package io.phial.membership.gossip;

import static io.phial.common.Bounds.check;

import io.phial.phi.SingleSubjectPhi;
import java.util.random.RandomGenerator;

/**
 * Predicts a cluster's detection times, error rates and bandwidth from its membership settings. It
 * feeds an observer's model with a long series of lossy beats. The simulator verifies these
 * estimates.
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

  private static final double YEAR_SECONDS = 365.25 * 86_400;

  /**
   * Computes the forecast.
   *
   * @param nodes cluster size, 2 to {@link GossipOptions#NODES_MAX}
   * @param options the settings
   * @param loss share of datagrams lost, independently, 0 to 0.5
   * @param random draws the lost beats; a fixed seed makes the forecast repeatable
   * @throws IllegalArgumentException when a number is out of bounds
   */
  public static PerformanceForecast of(
      int nodes, GossipOptions options, double loss, RandomGenerator random) {
    check(
        nodes >= 2 && nodes <= GossipOptions.NODES_MAX,
        "nodes",
        "2 to " + GossipOptions.NODES_MAX,
        nodes);
    check(loss >= 0 && loss <= 0.5, "loss", "0 to 0.5", loss);
    int observers = Math.min(nodes - 1, options.observers());
    Observer inQuorum = Observer.of(eachPhi(observers, options), options, loss, random);
    double unreachable = unreachableNanos(inQuorum, options, loss);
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
        beatsPerYear
            * observers
            * (1 - loss)
            * Observer.of(options.suspectPhi(), options, loss, random).mistakeChance(),
        beatsPerYear * agreed(observers, inQuorum, loss),
        bytes(nodes, observers, options));
  }

  private static double unreachableNanos(Observer each, GossipOptions options, double loss) {
    double silence = Math.max((double) options.unreachableSilenceNanosMin(), each.silenceNanos());
    return silence - ageNanos(options, loss) + lagNanos(options);
  }

  /** Mean age of the last received beat when a node stops: half an interval, or more under loss. */
  private static double ageNanos(GossipOptions options, double loss) {
    return options.intervalNanos() * (0.5 + loss / (1 - loss));
  }

  /** Mean wait for the next tick. */
  private static double lagNanos(GossipOptions options) {
    return options.tickNanos() / 2.0;
  }

  /** The phi that each observer in a minimal quorum must reach. */
  private static double eachPhi(int observers, GossipOptions options) {
    return Math.max(options.suspectPhi(), options.unreachablePhi() / NodeJudge.needed(observers));
  }

  /**
   * What one observer does at a threshold once it has learned the loss.
   *
   * @param silenceNanos the mean silence after which it accuses
   * @param mistakeChance the probability that loss causes such a silence after a beat
   */
  private record Observer(double silenceNanos, double mistakeChance) {
    private static final int LEARNING_GAPS = 2_000;
    private static final int GAPS = 200_000;

    static Observer of(double phi, GossipOptions options, double loss, RandomGenerator random) {
      long interval = options.intervalNanos();
      SingleSubjectPhi estimate = new SingleSubjectPhi(interval, 0);
      double silences = 0;
      double chances = 0;
      long sequence = 0;
      for (int gap = -LEARNING_GAPS; gap < GAPS; gap++) {
        do {
          sequence++;
        } while (random.nextDouble() < loss);
        estimate.onBeat(sequence, sequence * interval);
        if (gap >= 0) {
          long byPhi = estimate.deadlineNanos(phi) - sequence * interval;
          long silence =
              Math.max(byPhi, options.suspectSilenceNanosMin()) + options.latenessNanosMax();
          long lost = silence / interval;
          silences += (double) silence;
          chances += Math.pow(loss, (double) lost);
        }
      }
      return new Observer(silences / GAPS, chances / GAPS);
    }
  }

  /**
   * Probability that a quorum of accusations overlaps. An accusation lasts while its observer
   * misses beats, and longer if the retraction is lost. While an observer is accused itself, it
   * does not count, and the quorum may be smaller.
   */
  private static double agreed(int observers, Observer each, double loss) {
    double silent = Math.min(1, each.mistakeChance() * (1 + loss));
    double oneAccused = observers == 1 ? 0 : Math.min(1, silent * observers * observers);
    return quorum(observers, silent) + oneAccused * quorum(observers - 1, silent);
  }

  private static double quorum(int observers, double silent) {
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

  private static double bytes(int nodes, int observers, GossipOptions options) {
    double beats = 1e9 / options.intervalNanos() * observers;
    // Peers that send beats here but get none back receive occasional echoes.
    double oneSided = Math.max(0, 1 - (double) observers / (nodes - 1));
    double echoes = beats * oneSided / GossipOptions.ECHO_BEATS;
    double digests = 1e9 / options.syncNanos();
    double beat = oneSided * FrameSizes.BEAT_WITHOUT_ECHO + (1 - oneSided) * FrameSizes.BEAT;
    return beats * (beat + FrameSizes.AROUND_DATAGRAM)
        + (echoes + digests) * (FrameSizes.ECHO + FrameSizes.AROUND_DATAGRAM);
  }
}
