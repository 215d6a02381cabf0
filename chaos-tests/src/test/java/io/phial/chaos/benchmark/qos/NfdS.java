package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.SenderClock.SECOND;

import io.phial.chaos.benchmark.detectors.Detector;
import java.util.List;

/**
 * NFD-S, the detector of Chen, Toueg, Aguilera 2002 for synchronised clocks, and what their theorem
 * says of it. Beats are sent every second, and the freshness points are tau_i = i + delta. The
 * sender is suspected from tau_i on until beat i or a later one has come. Delays are exponential
 * with a mean of 20 ms, as in the paper's simulation. All times are seconds.
 *
 * @param delta the shift of the freshness points, more than 0
 * @param loss share of beats lost, each on its own
 */
record NfdS(double delta, double loss) {
  private static final double DELAY = 0.02;
  private static final int SLICES = 20_000;

  /** How far the simulator is from the closed form, in per cent. */
  record Deviation(double recurrence, double duration, double detection) {}

  /** The chance that a beat of this age has not come. */
  private double missing(double age) {
    return loss + (1 - loss) * Math.exp(-Math.max(0, age) / DELAY);
  }

  /** u(x): the chance to be suspected at tau_i + x. */
  private double suspected(double x) {
    double product = 1;
    for (int j = 0; j <= Math.ceil(delta); j++) {
      product *= missing(delta + x - j);
    }
    return product;
  }

  /** E(T_MR), the mean time between mistakes. */
  double recurrence() {
    return 1 / ((1 - missing(delta + 1)) * suspected(0));
  }

  /** E(T_M), the mean length of a mistake. */
  double duration() {
    double sum = 0;
    for (int n = 0; n < SLICES; n++) {
      sum += suspected((n + 0.5) / SLICES);
    }
    return sum / SLICES * recurrence();
  }

  /** Simulates this many beats for all the deltas at once; they must ascend. */
  static List<Deviation> simulate(long seed, long beats, double loss, double... deltas) {
    NetworkModel network =
        NetworkModel.lossy(loss, r -> (long) (-DELAY * SECOND * Math.log(1 - r.nextDouble())));
    // The clocks are synchronised, so the detector knows when beat 0 is sent.
    long[] firstSentNanos = new long[1];
    Evaluator evaluator =
        new Evaluator("nfd-s", (interval, now) -> detector(firstSentNanos[0], now), deltas);
    // LAN stands for an exact clock with one beat per second.
    new GeneratedTrace(TraceKind.LAN, seed, 1, beats, client -> network)
        .replay(beat -> {
          firstSentNanos[0] = beat.sentNanos() - beat.sequence() * SECOND;
          evaluator.accept(beat);
        });
    return evaluator.scores("nfd-s").stream()
        .map(score -> new NfdS(score.threshold(), loss).deviation(score))
        .toList();
  }

  private static Detector detector(long firstSentNanos, long nowNanos) {
    return new Detector(nowNanos) {
      @Override
      public long deadlineNanos(double threshold) {
        long dueNanos = firstSentNanos + (sequence() + 1) * SECOND;
        return dueNanos + (long) (threshold * SECOND);
      }
    };
  }

  private Deviation deviation(Score score) {
    double durationMs = score.mistakeDurationMeanMs();
    return new Deviation(
        off(durationMs / (1 - score.queryAccuracy()), recurrence()),
        off(durationMs, duration()),
        Math.max(
            off(score.detectionMeanMs(), 1 + delta), off(score.detectionWorstMs(), 1 + delta)));
  }

  private static double off(double measuredMs, double expectedSeconds) {
    return 100 * Math.abs(measuredMs / 1_000 / expectedSeconds - 1);
  }
}
