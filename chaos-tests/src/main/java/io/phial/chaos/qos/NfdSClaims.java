package io.phial.chaos.qos;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.chaos.qos.NfdS.Deviation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the simulator against the closed form of NFD-S. */
@ClaimSuite
@Tag("phi")
class NfdSClaims {
  @Test
  void closedForm(Claims claims) {
    long beats = claims.isQuick() ? 2_000_000 : 20_000_000;
    double[] deltas = claims.isQuick() ? new double[] {1.1, 1.5} : new double[] {1.1, 1.5, 2.1};
    List<Deviation> all = new ArrayList<>(NfdS.simulate(claims.seed(), beats, 0.01, 0.5, 1));
    all.addAll(NfdS.simulate(claims.seed(), beats, 0.1, deltas));
    String of = " of the simulated NFD-S detector, deviation from the closed form";
    claims.atMost("mistake recurrence time" + of, 3, "%", Curves.max(all, Deviation::recurrence));
    // A quick run is too noisy for this: most mistakes are short, a few last an interval.
    if (!claims.isQuick()) {
      claims.atMost("mistake duration" + of, 3, "%", Curves.max(all, Deviation::duration));
    }
    claims.atMost("detection time" + of, 3, "%", Curves.max(all, Deviation::detection));
  }
}
