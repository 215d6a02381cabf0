package io.phial.chaos.membership;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.ArrayList;
import java.util.List;

/** What Phial claims about real node processes, each on a host of its own. */
final class ProcessClaims {
  static final Claim STOP_UNREACHABLE =
      claim(
          "hung node (SIGSTOP) marked UNREACHABLE by all four survivors",
          Bound.atMost(2_000),
          "ms");
  static final Claim STOP_DEAD =
      claim("hung node (SIGSTOP) declared DEAD by all four survivors", Bound.atMost(6_000), "ms");
  static final Claim KILL_DEAD =
      claim("killed node declared DEAD by all four survivors", Bound.atMost(500), "ms");
  static final Claim ONE_WAY =
      zero("UNREACHABLE or DEAD verdicts while one link is blocked in one direction");
  static final Claim DEAF = zero("DEAD verdicts with 100 % inbound loss at one node");
  static final Claim LOSS = zero("DEAD verdicts with 30 % inbound loss at every node");
  static final Claim RETURN_EVICTS =
      zero("UNREACHABLE or DEAD verdicts issued by a node that resumes after being declared DEAD");
  static final Claim RETURN_INCARNATION =
      claim(
          "incarnation increase of a node that resumes after being declared DEAD",
          Bound.atLeast(1),
          "steps");

  static final Claim SHORT_PAUSE = zero("DEAD verdicts when a node pauses for 4 s");
  static final Claim DEAFENED = zero("DEAD verdicts with 80 % inbound loss at one node");
  static final Claim FRAIL_UNSEEN =
      claim(
          "peers that still consider a node reachable after a minute of 80 % loss each way",
          Bound.exactly(0), "nodes");
  static final Claim FRAIL_DECLARES =
      zero("DEAD verdicts issued by a node with 80 % loss each way");
  static final Claim PAUSE_EVICTS =
      zero("UNREACHABLE or DEAD verdicts issued by a node that resumes after a 45 s pause");
  static final Claim PAUSE_INCARNATION =
      claim(
          "incarnation increase of a node that resumes after a 45 s pause",
          Bound.atLeast(1),
          "steps");
  static final Claim AGAIN_UNREACHABLE =
      claim(
          "hung node marked UNREACHABLE by all survivors, after an earlier 45 s pause",
          Bound.atMost(2_000),
          "ms");
  static final Claim AGAIN_DEAD =
      claim(
          "hung node declared DEAD by all survivors, after an earlier 45 s pause",
          Bound.atMost(6_000),
          "ms");
  static final Claim LOSSY_DEAD =
      claim(
          "hung node declared DEAD by all survivors, right after minutes of packet loss",
          Bound.atMost(8_000),
          "ms");
  static final Claim HAZELCAST_STOP =
      claim(
          "hung node (SIGSTOP) declared DEAD by both survivors, with Hazelcast",
          Bound.atMost(6_000),
          "ms");
  static final Claim HAZELCAST_KILL =
      claim("killed node declared DEAD by both survivors, with Hazelcast", Bound.atMost(500), "ms");

  private ProcessClaims() {}

  /** All claims. A quick run omits those that need long waits or Hazelcast. */
  static List<Claim> announced(boolean quick) {
    List<Claim> claims =
        new ArrayList<>(
            List.of(
                STOP_UNREACHABLE,
                STOP_DEAD,
                KILL_DEAD,
                ONE_WAY,
                DEAF,
                LOSS,
                RETURN_EVICTS,
                RETURN_INCARNATION));
    if (!quick) {
      claims.addAll(
          List.of(
              SHORT_PAUSE,
              DEAFENED,
              FRAIL_UNSEEN,
              FRAIL_DECLARES,
              PAUSE_EVICTS,
              PAUSE_INCARNATION,
              AGAIN_UNREACHABLE,
              AGAIN_DEAD,
              LOSSY_DEAD,
              HAZELCAST_STOP,
              HAZELCAST_KILL));
    }
    return List.copyOf(claims);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim("membership", text, bound, unit);
  }

  private static Claim zero(String text) {
    return claim(text, Bound.exactly(0), "verdicts");
  }
}
