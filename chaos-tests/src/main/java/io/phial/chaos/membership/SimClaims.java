package io.phial.chaos.membership;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Plan;
import io.phial.chaos.sim.Hardship;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Claims about simulated clusters. Timings use virtual time and are exact. */
final class SimClaims {
  private static final String AREA = "membership";
  private static final String SIMULATED = "simulated: ";

  static final int[] HANG_NODES = {5, 50, 500};
  static final int[] HANG_NODES_QUICK = {5, 50};
  static final int LARGE_NODES = 5_000;

  final Claim violations;
  final Claim falseDead;
  final Map<Integer, Claim> unreachable = new java.util.LinkedHashMap<>();
  final Map<Integer, Claim> dead = new java.util.LinkedHashMap<>();
  final Claim growth;
  final Claim bytes;
  final Claim bytesGrowth;
  final Claim large;
  final Map<Hardship, Claim> hardships = new EnumMap<>(Hardship.class);
  final Claim cutOffUnseen;
  final Claim cutOffDeclares;
  final Claim pauseEvicts;
  final Claim pauseReturns;
  final Claim pauseSlowdown;
  final Claim planUnreachable;
  final Claim planDead;
  final Claim planBytes;
  final Claim planMistakes;
  final Claim planMistakenVerdicts;
  private final boolean quick;

  SimClaims(Plan plan) {
    quick = plan.quick();
    int seeds = SimScript.seeds(plan);
    violations = zero(seeds + " seeds with 5 to 50 nodes, invariant violations", "violations");
    falseDead = zero(seeds + " seeds with 5 to 50 nodes, false DEAD verdicts", "verdicts");
    for (int nodes : quick ? HANG_NODES_QUICK : HANG_NODES) {
      unreachable.put(
          nodes,
          atMost(
              "hung node in a cluster of " + nodes + " marked UNREACHABLE by all survivors, median",
              1_500,
              "ms"));
      dead.put(
          nodes,
          atMost(
              "hung node in a cluster of " + nodes + " declared DEAD by all survivors, median",
              5_000,
              "ms"));
    }
    int most = quick ? 50 : 500;
    growth = atMost("increase in time to UNREACHABLE and to DEAD from 5 nodes to " + most, 15, "%");
    bytes =
        atMost("gossip traffic per node, including headers and encryption overhead", 640, "B/s");
    bytesGrowth =
        atMost("change in gossip traffic per node as the cluster grows beyond 10 nodes", 20, "%");
    large =
        atMost(
            "nodes in a cluster of 5,000 that have not declared a hung node DEAD after 30 s",
            0,
            "nodes");
    String minutes = SimScript.enduredSeconds(plan) / 60 + " minutes with ";
    for (Hardship hardship : Hardship.values()) {
      hardships.put(
          hardship,
          zero("DEAD verdicts for healthy nodes in " + minutes + hardship.text(), "verdicts"));
    }
    cutOffUnseen =
        zero(
            "peers that still consider a node reachable after a minute of 80 % loss each way",
            "nodes");
    cutOffDeclares = zero("DEAD verdicts issued by a node with 80 % loss each way", "verdicts");
    pauseEvicts =
        zero("DEAD verdicts issued by a node that resumes after a 45 s pause", "verdicts");
    pauseReturns =
        new Claim(
            AREA,
            SIMULATED
                + "share of nodes that rejoin all peers with a new incarnation after a 45 s pause",
            Bound.exactly(1),
            "of 1");
    pauseSlowdown =
        atMost(
            "median time to UNREACHABLE after an earlier 45 s hang, relative to that first hang",
            1.15,
            "times");
    planUnreachable = atMost("error in the predicted time to UNREACHABLE", 20, "%");
    planDead = atMost("error in the predicted time to DEAD", 20, "%");
    planBytes = atMost("error in the predicted gossip traffic", 20, "%");
    planMistakes =
        atMost(
            "error in the predicted false suspicions per year at "
                + (quick ? "10 %" : "1 to 20 %")
                + " loss",
            20,
            "%");
    planMistakenVerdicts =
        atMost(
            "false UNREACHABLE verdicts with phi thresholds 1 and 2 at 30 % loss, relative"
                + " to the predicted maximum",
            1, "times");
  }

  List<Claim> announced() {
    List<Claim> claims = new ArrayList<>(List.of(violations, falseDead));
    claims.addAll(unreachable.values());
    claims.addAll(dead.values());
    claims.addAll(List.of(growth, bytes, bytesGrowth));
    if (!quick) {
      claims.add(large);
    }
    claims.addAll(hardships.values());
    claims.addAll(List.of(cutOffUnseen, cutOffDeclares, pauseEvicts, pauseReturns, pauseSlowdown));
    claims.addAll(List.of(planUnreachable, planDead, planBytes));
    claims.addAll(List.of(planMistakes, planMistakenVerdicts));
    return List.copyOf(claims);
  }

  private static Claim atMost(String text, double bound, String unit) {
    return new Claim(AREA, SIMULATED + text, Bound.atMost(bound), unit);
  }

  private static Claim zero(String text, String unit) {
    return new Claim(AREA, SIMULATED + text, Bound.exactly(0), unit);
  }
}
