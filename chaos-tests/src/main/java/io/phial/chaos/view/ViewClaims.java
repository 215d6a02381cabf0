package io.phial.chaos.view;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.ArrayList;
import java.util.List;

/** Claims about client distribution and takeover. */
final class ViewClaims {
  static final String AREA = "view";

  static final Claim DRAIN_FOREIGN =
      zero("slots of other nodes that move when a node drains", "slots");
  static final Claim DRAIN_AGAIN =
      claim(
          "time from SIGTERM of a node until all its clients are ALIVE on other nodes",
          Bound.atMost(2),
          "intervals");
  static final Claim LOAD =
      claim(
          "clients on the busiest of three nodes, relative to the mean",
          Bound.atMost(1.25),
          "times");
  static final Claim JOIN_MOVED =
      claim("slots that move when a fourth node joins", Bound.atMost(30), "%");
  static final Claim KILL_AGAIN =
      claim(
          "time from SIGKILL of a node until all its clients are ALIVE on other nodes",
          Bound.atMost(2),
          "intervals");
  static final Claim KILL_WITH =
      claim(
          "clients killed with their node and not declared DEAD within the grace period"
              + " plus detection time",
          Bound.exactly(0),
          "clients");
  static final Claim STOP_AGAIN =
      claim(
          "time from declaring a hung node (SIGSTOP) DEAD until all its clients are ALIVE"
              + " on other nodes",
          Bound.atMost(2),
          "intervals");
  static final Claim STOP_WITH =
      zero(
          "clients killed as their node hangs (SIGSTOP) and not declared DEAD within the"
              + " grace period plus detection time",
          "clients");
  static final Claim STALE =
      zero("stale client events logged by a node that resumes after SIGSTOP", "events");
  static final Claim TWO_LOST =
      zero("clients that had to register again after two of four nodes were killed", "clients");
  static final Claim FALSE_DEAD = zero("DEAD verdicts for healthy clients", "verdicts");
  static final Claim BLOCKED = zero("blocked event loop warnings in the node logs", "lines");

  /** The packets between the nodes' Hazelcast ports are dropped. */
  static final AwayClaims CUT = AwayClaims.of("Hazelcast traffic is blocked");

  /** Hazelcast's threads are suspended on all nodes. */
  static final AwayClaims HUNG = AwayClaims.of("Hazelcast hangs");

  private ViewClaims() {}

  static List<Claim> announced(boolean quick) {
    List<Claim> claims =
        new ArrayList<>(List.of(DRAIN_FOREIGN, LOAD, JOIN_MOVED, KILL_AGAIN, KILL_WITH));
    if (!quick) {
      claims.addAll(List.of(DRAIN_AGAIN, STOP_AGAIN, STOP_WITH, STALE));
      claims.addAll(CUT.all());
      claims.addAll(HUNG.all());
      claims.add(TWO_LOST);
    }
    claims.addAll(List.of(FALSE_DEAD, BLOCKED));
    return List.copyOf(claims);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(AREA, text, bound, unit);
  }

  private static Claim zero(String text, String unit) {
    return claim(text, Bound.exactly(0), unit);
  }
}
