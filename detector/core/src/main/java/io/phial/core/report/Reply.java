package io.phial.core.report;

/** What became of a {@link Report}. Immutable. */
public sealed interface Reply {
  /** Applied, with nothing to tell the client. */
  Applied APPLIED = new Applied(0, 0);

  /**
   * The report took effect. For a statement, it is also confirmed.
   *
   * @param session the session of a datagram client that registered, otherwise 0
   * @param intervalMillis the interval that the client should use, or 0 to keep its own
   */
  record Applied(int session, int intervalMillis) implements Reply {}

  /**
   * The report was not accepted or not confirmed, and the client should try again.
   *
   * @param reason a few words for the client
   */
  record Refused(String reason, int retryAfterMillis) implements Reply {}

  /** Replies without values. The order gives the codes on the wire, so only append. */
  enum Status implements Reply {
    /** The owner does not know the id, session or connection. */
    UNKNOWN,
    /** The report may be older than what the owner knows. A new one would count. */
    OUTDATED,
    /** This node cannot apply the report now. Only the access node sees this; it sends it again. */
    NOT_NOW,
    /** A younger connection or another protocol has taken the id. */
    REPLACED,
    /** An anonymous client beats again after it was SUSPECT or DEAD. */
    RECOVERED
  }
}
