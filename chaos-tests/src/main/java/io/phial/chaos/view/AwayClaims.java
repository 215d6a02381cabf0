package io.phial.chaos.view;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/**
 * Claims about a one-minute Hazelcast outage.
 *
 * @param beats nodes still acknowledge beats
 * @param verdicts nodes still detect silent clients
 * @param heap the backlog for Hazelcast is bounded
 * @param lost the log has each verdict once afterwards
 */
record AwayClaims(Claim beats, Claim verdicts, Claim heap, Claim lost) {

  /** Creates the claims for one kind of outage, described by a clause that follows "while". */
  static AwayClaims of(String cause) {
    return new AwayClaims(
        claim("share of beats acknowledged while " + cause, Bound.atLeast(99), "%"),
        claim("killed clients not declared DEAD in time while " + cause, zero(), "clients"),
        claim("heap growth per node while " + cause, Bound.atMost(32), "MB"),
        claim(
            "verdicts issued while " + cause + " that the event log loses or duplicates",
            zero(),
            "verdicts"));
  }

  private static Bound zero() {
    return Bound.exactly(0);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(ViewClaims.AREA, text, bound, unit);
  }

  List<Claim> all() {
    return List.of(beats, verdicts, heap, lost);
  }
}
