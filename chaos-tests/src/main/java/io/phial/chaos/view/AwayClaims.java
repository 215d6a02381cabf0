package io.phial.chaos.view;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/**
 * What Phial claims about a minute without Hazelcast.
 *
 * @param beats they are answered as ever
 * @param verdicts the silent are found out as ever
 * @param heap what waits for Hazelcast is bounded
 * @param lost the log has each verdict once afterwards
 */
record AwayClaims(Claim beats, Claim verdicts, Claim heap, Claim lost) {

  /** For one way of going away, told as a clause. */
  static AwayClaims of(String cause) {
    return new AwayClaims(
        claim("share of beats acknowledged while " + cause , Bound.atLeast(99), "%"),
        claim("killed clients not declared DEAD in time while " + cause , zero(), "clients"),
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
