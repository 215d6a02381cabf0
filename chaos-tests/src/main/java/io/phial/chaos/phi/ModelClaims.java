package io.phial.chaos.phi;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.core.phi.ArrivalModel;
import io.phial.core.phi.CalibratedModel;
import io.phial.core.phi.CohortStatistics;
import io.phial.core.phi.PhiOptions;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Properties of the model after random histories of random clients. */
@ClaimSuite
@Tag("phi")
class ModelClaims {
  private static final double[] THRESHOLDS = {0.5, 1, 2, 3, 4, 6, 8, 12, 16, 30};

  @Test
  void randomHistories(Claims claims) {
    SplittableRandom random = new SplittableRandom(claims.seed());
    int falls = 0;
    int changed = 0;
    int bytes = 0;
    double off = 0;
    for (int n = 0; n < 1_000; n++) {
      Client client = new Client(random.split());
      falls += client.falls();
      CalibratedModel model = client.model;
      byte[] exported = model.exported(client.state, 0);
      bytes = Math.max(bytes, exported.length);
      long[] copy = new long[ArrivalModel.WORDS];
      boolean isTaken = model.restore(copy, 0, exported, model.lastArrivalNanos(client.state, 0));
      for (double threshold : THRESHOLDS) {
        long deadline = model.deadlineNanos(client.state, 0, threshold);
        off = Math.max(off, client.off(deadline, threshold));
        changed += isTaken && model.deadlineNanos(copy, 0, threshold) == deadline ? 0 : 1;
      }
    }
    String text =
        "cases where phi decreases or is not finite during up to 10^6 intervals of silence";
    claims.atMost(text, 0, "cases", falls);
    text = "difference between a threshold and phi at the computed deadline, in millionths";
    claims.atMost(text, 1, "10^-6", off * 1e6);
    text = "deadlines that change when an estimate is exported and restored";
    claims.atMost(text, 0, "deadlines", changed);
    claims.atMost("size of an exported estimate", ArrivalModel.EXPORT_BYTES_MAX, "bytes", bytes);
  }

  /** One client with a history. */
  private static final class Client {
    final CalibratedModel model;
    final long[] state = new long[ArrivalModel.WORDS];
    private final long intervalNanos;
    private long now;

    Client(SplittableRandom random) {
      PhiOptions options = PhiOptions.defaults().withAnchored(random.nextBoolean());
      model = new CalibratedModel(options, new CohortStatistics(options));
      // Log-uniform from 1 ms to about a day.
      intervalNanos = (long) (1e6 * Math.pow(10, 7.9 * random.nextDouble()));
      double jitter = 0.6 * random.nextDouble() * random.nextDouble();
      double loss = 0.5 * random.nextDouble() * random.nextDouble();
      now = random.nextLong();
      model.start(state, 0, intervalNanos, now);
      int lastBeat = -1;
      long lateBefore = 0;
      for (int n = 0, beats = random.nextInt(400); n < beats; n++) {
        boolean isLost = random.nextDouble() < loss;
        long late = (long) (Math.abs(random.nextGaussian()) * jitter * intervalNanos);
        if (!isLost) {
          now += Math.max(0, (n - lastBeat) * intervalNanos + late - lateBefore);
          model.onArrival(state, 0, now, n - lastBeat, phi(now) < options.learnPhi());
          lateBefore = late;
          lastBeat = n;
        }
      }
    }

    private double phi(long nanos) {
      return model.phi(state, 0, nanos);
    }

    int falls() {
      int falls = 0;
      double before = -1;
      for (double silence = 0; silence <= 1e6; silence = silence * 1.2 + 0.05) {
        double phi = phi(now + (long) (silence * intervalNanos));
        falls += phi >= before && phi <= Double.MAX_VALUE ? 0 : 1;
        before = phi;
      }
      return falls;
    }

    /**
     * Returns the distance between phi at a deadline and the threshold. Deadlines are whole
     * nanoseconds, so this allows for the rise of phi over two nanoseconds.
     */
    double off(long deadline, double threshold) {
      double phi = phi(deadline);
      if (phi <= threshold || deadline - model.lastArrivalNanos(state, 0) <= 4) {
        return threshold - phi;
      }
      double rise = Math.max(phi(deadline - 2) - phi(deadline - 4), phi(deadline + 2) - phi);
      return phi - threshold - rise;
    }
  }
}
