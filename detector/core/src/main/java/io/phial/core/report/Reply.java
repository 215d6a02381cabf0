package io.phial.core.report;

/** What became of a {@link Report}. Immutable. */
public sealed interface Reply {
  /** Applied, with nothing to tell the client. */
  Applied APPLIED = new Applied(0, 0);

  /**
   * The report took effect. For a durable report, it is also confirmed.
   *
   * @param session the session of a datagram client that registered, otherwise 0
   * @param intervalMillis the interval that the client should use, or 0 to keep its own
   */
  record Applied(int session, int intervalMillis) implements Reply {}

  /**
   * The report was not accepted or not confirmed.
   *
   * @param reason a few words for the client
   * @param retryAfterMillis when the client should try again; 0 if that would not help
   */
  record Refused(Cause cause, String reason, int retryAfterMillis) implements Reply {
    /** Answers a report that only a service makes. Its sender goes on, so it retries slowly. */
    public static final Refused IS_JOB =
        new Refused(Cause.KIND, "this id is a job, which takes only runs", 60_000);

    /** Answers any report of a client about an id that has a probe. */
    public static final Refused IS_PROBED =
        new Refused(Cause.KIND, "this id has a probe, which alone decides; use another id", 60_000);

    /** Answers a step of a run. */
    public static final Refused IS_SERVICE =
        new Refused(
            Cause.KIND,
            "this id is a service, which has no runs; use another id, or forget this one first",
            0);

    /** Answers a goodbye. */
    public static final Refused IS_EXPECTED_JOB =
        new Refused(Cause.KIND, "an operator expects this job; only 'phial forget' removes it", 0);

    /** Why a report was refused. The order gives the codes on the wire, so only append. */
    public enum Cause {
      /** It exceeds a quota, a rate or another limit. */
      LIMIT,
      /** The owner may never have seen it. */
      UNDELIVERED,
      /** It does not fit the kind of the registered client. */
      KIND
    }

    /** A refusal because of a limit. */
    public Refused(String reason, int retryAfterMillis) {
      this(Cause.LIMIT, reason, retryAfterMillis);
    }
  }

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
