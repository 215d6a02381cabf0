package io.phial.chaos.phi;

import static io.phial.chaos.phi.VirtualShard.SECOND;

import io.phial.chaos.detectors.Detector;
import io.phial.chaos.detectors.DetectorKind;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a long outage does not distort a client's estimate. */
@ClaimSuite
@Tag("phi")
class OutageClaims {
  private static final String TEXT = "change in detection time after a 600 s outage of ";
  private static final int OUTAGE_BEATS = 600;
  private static final double PHI = 4;

  @ParameterizedTest
  @ValueSource(strings = {"quiet", "mobile"})
  void allClients(String network, Claims claims) {
    Cohort cohort = new Cohort(claims.seed(), network);
    cohort.run(cohort.all, 580);
    double before = cohort.run(cohort.all, 20);
    double after = cohort.beat(cohort.all, cohort.sequence + OUTAGE_BEATS);
    double change = 100 * Math.abs(after / before - 1);
    claims.atMost(TEXT + "all clients, " + network + " network", 10, "%", change);
  }

  /** Compares each of 100 clients with the others, because the cohort learns during an outage. */
  @ParameterizedTest
  @ValueSource(strings = {"quiet", "mobile"})
  void oneClient(String network, Claims claims) {
    Cohort cohort = new Cohort(claims.seed(), network);
    cohort.run(cohort.all, 600);
    double usual = 0;
    double after = 0;
    for (Detector away : cohort.all.subList(0, 100)) {
      List<Detector> others = cohort.all.stream().filter(other -> other != away).toList();
      cohort.run(others, OUTAGE_BEATS - 1);
      usual += cohort.run(others, 1);
      after += cohort.beat(List.of(away), cohort.sequence);
    }
    double change = 100 * Math.abs(after / usual - 1);
    claims.atMost(TEXT + "one client, " + network + " network", 10, "%", change);
  }

  /** 200 clients that beat once per second. */
  private static final class Cohort {
    final List<Detector> all;
    int sequence;
    private final SplittableRandom random;
    private final boolean isQuiet;

    Cohort(long seed, String network) {
      DetectorKind.Fleet fleet = DetectorKind.CALIBRATED_PHI.fleet(PHI);
      all = Stream.generate(() -> fleet.detector(SECOND, 0)).limit(200).toList();
      random = new SplittableRandom(seed);
      isQuiet = network.equals("quiet");
    }

    /** Sends the next beats and returns the mean detection time after them. */
    double run(List<Detector> senders, int beats) {
      double sum = 0;
      for (int n = 0; n < beats; n++) {
        sum += beat(senders, ++sequence);
      }
      return sum / beats;
    }

    double beat(List<Detector> senders, int number) {
      double sum = 0;
      for (Detector detector : senders) {
        double z = random.nextGaussian();
        double delay = isQuiet ? 0.001 * Math.exp(0.8 * z) : 0.05 + 0.13 * Math.exp(1.27 * z);
        detector.onBeat(number, number * SECOND + (long) (delay * SECOND));
        sum += (double) (detector.deadlineNanos(PHI) - number * SECOND);
      }
      return sum / senders.size();
    }
  }
}
