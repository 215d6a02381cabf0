package io.phial.protocol;

import java.util.Objects;

/**
 * The result of one call of a probe. Immutable.
 *
 * @param cause what went wrong, in a few words and without secrets; empty after a success
 */
public record ProbeResult(Outcome outcome, String cause) {
  /** A success. */
  public static final ProbeResult PASSED = new ProbeResult(Outcome.PASSED, "");

  /** How a call can end. The order gives the codes on the wire, so only append. */
  public enum Outcome {
    /** The target answered as required. */
    PASSED,
    /** The target answered, but wrongly, as with status 502 or an expired certificate. */
    BAD_ANSWER,
    /**
     * The name had no address, or the call was cut or timed out. The network path may be at fault.
     */
    NO_ANSWER,
    /** As {@link #NO_ANSWER}, because nothing listens on the port. */
    PORT_CLOSED,
    /** This node could not call, and has local evidence of that, such as a missing route. */
    NOT_MADE,
    /** No answer from a target that loses some calls of every node. Another node got one. */
    LOST;

    /** Returns whether the target itself has answered, so that no other node needs to try. */
    public boolean isAnswer() {
      return this == PASSED || this == BAD_ANSWER;
    }
  }

  /** Rejects missing values, since a result may come from another node. */
  public ProbeResult {
    Objects.requireNonNull(outcome, "outcome");
    Objects.requireNonNull(cause, "cause");
  }

  /** Returns a copy whose cause, if it has one, names the address. */
  public ProbeResult at(String address) {
    return outcome == Outcome.PASSED
        ? PASSED
        : new ProbeResult(outcome, cause + " (" + address + ")");
  }
}
