package io.phial.chaos.job;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.ArrayList;
import java.util.List;

/**
 * Claims about end-to-end failure detection.
 *
 * @param stopUnreachable time until a hung node is routed around
 * @param stopDead time until a hung node is DEAD
 * @param killDead time until a killed node is DEAD
 * @param pauseDead DEAD verdicts about a node that paused for 4 s
 * @param clientsOther verdicts about clients of a killed node other than ALIVE and UNKNOWN
 * @param clientsLost clients not ALIVE on every survivor at the end
 * @param falseDead DEAD verdicts for healthy nodes or clients
 */
record JobClaims(
    Claim stopUnreachable,
    Claim stopDead,
    Claim killDead,
    Claim pauseDead,
    Claim clientsOther,
    Claim clientsLost,
    Claim falseDead) {
  static final String AREA = "job";

  /** The claims for an idle machine. */
  static final JobClaims CALM = of("");

  /** The same claims under full CPU load. */
  static final JobClaims BUSY = of(", under full CPU load");

  static final Claim SEED_WRONG =
      exactlyZero(
          "replies other than exactly ACK to a whole, split or coalesced HEARTBEAT", "answers");
  static final Claim SEED_DEAD =
      claim("killed plain TCP client declared DEAD on all nodes", Bound.atMost(1_000), "ms");
  static final Claim UDP_DEAD =
      claim(
          "killed UDP client (1 s interval) declared DEAD on all nodes",
          Bound.atMost(15_000),
          "ms");
  static final Claim CLIENT_PAUSE =
      exactlyZero(
          "DEAD verdicts for clients that pause and resume within their grace period", "verdicts");
  static final Claim MALFORMED_CHANGES =
      exactlyZero(
          "nodes, clients or verdicts changed by malformed input on all ports except"
              + " Hazelcast's",
          "changes");
  static final Claim MALFORMED_SILENT =
      exactlyZero(
          "nodes that stop serving after malformed input on all ports except Hazelcast's", "nodes");
  static final Claim MALFORMED_UNCOUNTED =
      exactlyZero("port types whose metrics do not count malformed input", "kinds");

  private static JobClaims of(String condition) {
    return new JobClaims(
        claim(
            "hung node (SIGSTOP) marked UNREACHABLE by all survivors" + condition,
            Bound.atMost(2_000),
            "ms"),
        claim(
            "hung node (SIGSTOP) declared DEAD by all survivors" + condition,
            Bound.atMost(6_000),
            "ms"),
        claim("killed node declared DEAD by all survivors" + condition, Bound.atMost(1_000), "ms"),
        exactlyZero("DEAD verdicts for nodes when one node pauses for 4 s" + condition, "verdicts"),
        exactlyZero(
            "verdicts other than ALIVE or UNKNOWN for clients of a killed node" + condition,
            "verdicts"),
        exactlyZero("clients lost after a node is killed" + condition, "clients"),
        exactlyZero("DEAD verdicts for healthy nodes or clients" + condition, "verdicts"));
  }

  /** The claims about node faults, in display order. */
  List<Claim> all() {
    return List.of(
        stopUnreachable, stopDead, killDead, pauseDead, clientsOther, clientsLost, falseDead);
  }

  /** All claims of the area. A quick run omits those under CPU load. */
  static List<Claim> announced(boolean quick) {
    List<Claim> claims = new ArrayList<>(CALM.all());
    claims.addAll(List.of(SEED_DEAD, UDP_DEAD, CLIENT_PAUSE, SEED_WRONG));
    claims.addAll(List.of(MALFORMED_CHANGES, MALFORMED_SILENT, MALFORMED_UNCOUNTED));
    if (!quick) {
      claims.addAll(BUSY.all());
    }
    return List.copyOf(claims);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(AREA, text, bound, unit);
  }

  private static Claim exactlyZero(String text, String unit) {
    return claim(text, Bound.exactly(0), unit);
  }
}
