package io.phial.chaos.outage;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/** Claims about partitions and cluster outages. */
final class OutageClaims {
  static final String AREA = "outage";

  /** A majority of three nodes is split from the other two. */
  static final SplitClaims UNEVEN = SplitClaims.of("a 3:2 partition");

  /** A 2:2 partition, in which neither side has a majority. */
  static final SplitClaims EVEN = SplitClaims.of("a 2:2 partition");

  /** One node and its clients are split from the other two nodes. */
  static final SplitClaims LONE = SplitClaims.of("a 1:2 partition");

  static final Claim RESTART_FORGOTTEN =
      zero("clients forgotten after all nodes are killed and restarted", "clients");
  static final Claim RESTART_CONFUSED =
      zero("clients with the wrong verdict after all nodes are killed and restarted", "clients");
  static final Claim RESTART_FALSE =
      zero(
          "DEAD verdicts for healthy clients after all nodes are killed and restarted", "verdicts");

  static final Claim LAST_UNJUDGED =
      zero(
          "healthy or crashed clients with the wrong verdict after two of three nodes are"
              + " killed",
          "clients");
  static final Claim LAST_FALSE =
      zero(
          "DEAD verdicts for healthy clients while two of three nodes are killed and restarted",
          "verdicts");
  static final Claim LAST_UNLISTED =
      zero(
          "DEAD clients missing from a node's list after two of three nodes are killed"
              + " and restarted",
          "clients");

  static final Claim CONNECTED_UNJUDGED =
      zero(
          "healthy or crashed TCP clients with the wrong verdict after a node is killed",
          "clients");
  static final Claim CONNECTED_FALSE =
      zero("DEAD verdicts for healthy TCP clients that fail over from a killed node", "verdicts");

  private OutageClaims() {}

  static List<Claim> last() {
    return List.of(LAST_UNJUDGED, LAST_FALSE, LAST_UNLISTED, CONNECTED_UNJUDGED, CONNECTED_FALSE);
  }

  static List<Claim> restart() {
    return List.of(RESTART_FORGOTTEN, RESTART_CONFUSED, RESTART_FALSE);
  }

  private static Claim zero(String text, String unit) {
    return new Claim(AREA, text, Bound.exactly(0), unit);
  }
}
