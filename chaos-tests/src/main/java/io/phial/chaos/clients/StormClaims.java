package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/** Claims about a reconnect storm. */
final class StormClaims {
  static final int UDP_CLIENTS = 50_000;
  static final int TCP_CLIENTS = 15_000;

  private static final String STORM =
      " in a reconnect storm (50,000 UDP and 15,000 TCP clients, one of three nodes killed)";

  static final Claim DEAD =
      claim("healthy clients declared DEAD" + STORM, Bound.exactly(0), "clients");
  static final Claim LOST =
      claim(
          "clients not ALIVE 90 s after a reconnect storm, including 200 bystanders",
          Bound.exactly(0),
          "clients");
  static final Claim BACK =
      claim(
          "time until all 65,000 clients of a reconnect storm are registered again",
          Bound.atMost(30_000),
          "ms");
  static final Claim OVERFLOWED =
      claim(
          "registrations, tasks, events, frames and replies rejected by full queues in a"
              + " reconnect storm",
          Bound.exactly(0),
          "items");
  static final Claim OTHERS =
      claim(
          "p99 beat-to-ack latency of 200 bystander clients in a reconnect storm",
          Bound.atMost(2_000),
          "ms");
  static final Claim ANSWERED =
      claim(
          "acknowledged beats of 200 bystander clients in a reconnect storm",
          Bound.atLeast(99),
          "%");

  private StormClaims() {}

  /** All claims, in display order. */
  static List<Claim> all() {
    return List.of(DEAD, LOST, BACK, OVERFLOWED, OTHERS, ANSWERED);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(ClientsClaims.AREA, text, bound, unit);
  }
}
