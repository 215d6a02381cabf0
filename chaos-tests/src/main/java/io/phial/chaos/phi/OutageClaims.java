package io.phial.chaos.phi;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.detectors.Detector;
import io.phial.chaos.detectors.DetectorKind;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/** Checks that a long outage does not distort a client's estimate. */
final class OutageClaims implements ClaimGroup {
  private static final long SECOND = 1_000_000_000L;
  private static final int OUTAGE_BEATS = 600;
  private static final int CLIENTS = 200;
  private static final int BEATS = 600;
  // The number of single-client outages.
  private static final int ALONE = 100;
  private static final int AVERAGED_BEATS = 20;
  private static final double PHI = 4;

  private static final Claim QUIET = claim("all clients, quiet network");
  private static final Claim MOBILE = claim("all clients, mobile network");
  private static final Claim QUIET_ALONE = claim("one client, quiet network");
  private static final Claim MOBILE_ALONE = claim("one client, mobile network");

  private static Claim claim(String network) {
    String text = "change in detection time after a 600 s outage of " + network;
    return new Claim(PhiArea.NAME, text, Bound.atMost(10), "%");
  }

  @Override
  public List<Claim> claims() {
    return List.of(QUIET, MOBILE, QUIET_ALONE, MOBILE_ALONE);
  }

  @Override
  public void measure(long seed, Ledger ledger) {
    ToDoubleFunction<SplittableRandom> quiet =
        random -> 0.001 * Math.exp(0.8 * random.nextGaussian());
    ToDoubleFunction<SplittableRandom> mobile =
        random -> 0.05 + 0.13 * Math.exp(1.27 * random.nextGaussian());
    enter(ledger, QUIET, () -> new Fleet(seed, quiet).changePerCent());
    enter(ledger, MOBILE, () -> new Fleet(seed, mobile).changePerCent());
    enter(ledger, QUIET_ALONE, () -> new Fleet(seed, quiet).changeOfOnePerCent());
    enter(ledger, MOBILE_ALONE, () -> new Fleet(seed, mobile).changeOfOnePerCent());
  }

  private static void enter(Ledger ledger, Claim claim, DoubleSupplier changePerCent) {
    long start = System.nanoTime();
    double change = changePerCent.getAsDouble();
    ledger.measured(claim, change, Duration.ofNanos(System.nanoTime() - start));
  }

  /** Clients of one cohort that beat, fall silent all together, and come back. */
  private static final class Fleet {
    private final SplittableRandom random;
    private final ToDoubleFunction<SplittableRandom> delaySeconds;
    private final Detector[] detectors = new Detector[CLIENTS];

    Fleet(long seed, ToDoubleFunction<SplittableRandom> delaySeconds) {
      this.random = new SplittableRandom(seed);
      this.delaySeconds = delaySeconds;
      DetectorKind.Fleet fleet = DetectorKind.CALIBRATED_PHI.fleet(PHI);
      for (int c = 0; c < CLIENTS; c++) {
        detectors[c] = fleet.detector(SECOND, 0);
      }
    }

    double changePerCent() {
      double before = 0;
      for (int beat = 1; beat <= BEATS; beat++) {
        double mean = beat(beat);
        before += beat > BEATS - AVERAGED_BEATS ? mean / AVERAGED_BEATS : 0;
      }
      double after = beat(BEATS + OUTAGE_BEATS);
      return 100 * Math.abs(after / before - 1);
    }

    /**
     * Gives clients an outage one at a time. Compares each with the mean of the others after the
     * same beat, because the cohort keeps learning during the outage.
     */
    double changeOfOnePerCent() {
      int sequence = 0;
      while (sequence < BEATS) {
        beat(++sequence);
      }
      double others = 0;
      double after = 0;
      for (int n = 0; n < ALONE; n++) {
        Detector away = detectors[n];
        for (int missed = 1; missed < OUTAGE_BEATS; missed++) {
          beatWithout(away, ++sequence);
        }
        others += beatWithout(away, ++sequence);
        after += beat(away, sequence);
      }
      return 100 * Math.abs(after / others - 1);
    }

    private double beatWithout(Detector away, int sequence) {
      double sum = 0;
      for (Detector detector : detectors) {
        sum += detector == away ? 0 : beat(detector, sequence);
      }
      return sum / (CLIENTS - 1);
    }

    /** Sends this beat from every client and returns the resulting mean detection time. */
    private double beat(int sequence) {
      double sum = 0;
      for (Detector detector : detectors) {
        sum += beat(detector, sequence);
      }
      return sum / CLIENTS;
    }

    private double beat(Detector detector, int sequence) {
      long sent = sequence * SECOND;
      detector.onBeat(sequence, sent + (long) (delaySeconds.applyAsDouble(random) * SECOND));
      return detector.deadlineNanos(PHI) - sent;
    }
  }
}
