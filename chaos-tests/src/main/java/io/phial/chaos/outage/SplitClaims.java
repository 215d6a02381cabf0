package io.phial.chaos.outage;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/**
 * What Phial claims about one kind of partition.
 *
 * @param falseDead a node does not call clients DEAD that beat to its side
 * @param unjudged each side judges the clients that beat to it
 * @param sure what is said of the other side's clients is marked partial
 * @param falseAfter nobody who is well becomes DEAD from the healing on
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
        zero(
            "DEAD verdicts of a node in " + partition + " about clients that beat to its side",
            "verdicts"),
        zero(
            "clients that beat or die on one side of " + partition + " and are not judged there",
            "clients"),
        zero(
            "DEAD verdicts across " + partition + " about clients that are not marked partial",
            "verdicts"),
        zero(
            "DEAD verdicts about clients or nodes that are well, from the healing of "
                + partition
                + " on",
            "verdicts"),
        new Claim(
            OutageClaims.AREA,
            "time from the healing of " + partition + " until all clients are judged ALIVE",
            Bound.atMost(60),
            "s"),
        zero(
            "living clients whose last event at a node is not ALIVE after " + partition + " heals",
            "clients"));
  }

  List<Claim> all() {
    return List.of(falseDead, unjudged, sure, falseAfter, healSeconds, staleEvents);
  }

  private static Claim zero(String text, String unit) {
    return new Claim(OutageClaims.AREA, text, Bound.exactly(0), unit);
  }
}
