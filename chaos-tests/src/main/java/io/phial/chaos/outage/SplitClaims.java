package io.phial.chaos.outage;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/**
 * Claims about one kind of partition.
 *
 * @param falseDead no node declares healthy clients on its side DEAD
 * @param unjudged each side monitors its own clients
 * @param sure verdicts for the other side's clients are marked partial
 * @param falseAfter no false DEAD verdicts occur after healing
 * @param healSeconds until all clients are ALIVE again
 * @param staleEvents readers of events learn that the living clients are ALIVE
 */
record SplitClaims(
    Claim falseDead,
    Claim unjudged,
    Claim sure,
    Claim falseAfter,
    Claim healSeconds,
    Claim staleEvents) {

  static SplitClaims of(String partition) {
    return new SplitClaims(
        zero("DEAD verdicts for healthy clients on a node's own side of " + partition, "verdicts"),
        zero(
            "healthy or crashed clients without the correct verdict on their own side of "
                + partition,
            "clients"),
        zero(
            "DEAD verdicts not marked partial for clients on the other side of " + partition,
            "verdicts"),
        zero(
            "DEAD verdicts for healthy clients or nodes after " + partition + " heals", "verdicts"),
        new Claim(
            OutageClaims.AREA,
            "time until all healthy clients are ALIVE after " + partition + " heals",
            Bound.atMost(60),
            "s"),
        zero(
            "healthy clients whose latest event on some node is not ALIVE after "
                + partition
                + " heals",
            "clients"));
  }

  List<Claim> all() {
    return List.of(falseDead, unjudged, sure, falseAfter, healSeconds, staleEvents);
  }

  private static Claim zero(String text, String unit) {
    return new Claim(OutageClaims.AREA, text, Bound.exactly(0), unit);
  }
}
