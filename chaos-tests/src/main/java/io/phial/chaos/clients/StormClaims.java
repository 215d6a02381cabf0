package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import java.util.List;

/** Claims about a reconnect storm. */
public final class StormClaims {
  static final int UDP_CLIENTS = 50_000;

  /** The size of the TCP fleet. */
  public static final int TCP_CLIENTS = 15_000;

  private static final String STORM =
      " in a reconnect storm (50,000 UDP and 15,000 TCP clients, one of three nodes killed)";

  final Claim dead;
  final Claim lost;
  final Claim back;
  final Claim overflowed;
  final Claim others;
  final Claim answered;

  private final String area;
  private final String suffix;

  /** Creates the claims of an area, with a suffix for their names. */
  public StormClaims(String area, String suffix) {
    this.area = area;
    this.suffix = suffix;
    dead = claim("healthy clients declared DEAD" + STORM, Bound.exactly(0), "clients");
    lost =
        claim(
            "clients not ALIVE 90 s after a reconnect storm, including 200 bystanders",
            Bound.exactly(0),
            "clients");
    back =
        claim(
            "time until all 65,000 clients of a reconnect storm are registered again",
            Bound.atMost(30_000),
            "ms");
    overflowed =
        claim(
            "registrations, tasks, events, frames and replies rejected by full queues in a"
                + " reconnect storm",
            Bound.exactly(0),
            "items");
    others =
        claim(
            "p99 beat-to-ack latency of 200 bystander clients in a reconnect storm",
            Bound.atMost(2_000),
            "ms");
    answered =
        claim(
            "acknowledged beats of 200 bystander clients in a reconnect storm",
            Bound.atLeast(99),
            "%");
  }

  /** All claims, in display order. */
  public List<Claim> all() {
    return List.of(dead, lost, back, overflowed, others, answered);
  }

  private Claim claim(String text, Bound bound, String unit) {
    return new Claim(area, text + suffix, bound, unit);
  }
}
