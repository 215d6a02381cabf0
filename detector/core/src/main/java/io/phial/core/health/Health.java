package io.phial.core.health;

/**
 * How a client is doing, and why. It adds to the verdict what the verdict cannot show, such as a
 * crash loop. Groups, alerts and the API all read it.
 */
public enum Health {
  /** It is ALIVE, and its deadline has not passed. */
  WELL(Level.WELL, true),
  /** It has said goodbye, and nobody expects it. */
  LEFT(Level.WELL, false),
  /** It is SUSPECT, UNKNOWN after it has answered, or ALIVE only because of a blind period. */
  UNCERTAIN(Level.UNSURE, true),
  /** Its last check has failed, or it has failed twice of late. */
  UNSTEADY(Level.UNSURE, true),
  /** It has never answered, and still has time. */
  STARTING(Level.UNSURE, false),
  /** It is expected and has said goodbye, and still has time to come back. */
  AWAY(Level.UNSURE, false),
  /** It is the agent of a machine, and has been DEAD only for a moment. That starts the probes. */
  MACHINE_SILENT(Level.UNSURE, false),
  /** It is a service and DEAD, and none of the following says more. */
  DEAD(Level.FAILING, false),
  /** It is DEAD but still there, since its agent reports failed checks, or it passes some. */
  CHECKS_FAIL(Level.FAILING, false),
  /** It is DEAD and has never answered a check. */
  NEVER_STARTED(Level.FAILING, false),
  /** It passes some checks, but fails many in between. See {@code CheckResults}. */
  KEEPS_FAILING(Level.FAILING, true),
  /** It keeps restarting, and runs at the moment. */
  RESTARTING(Level.FAILING, true),
  /** It keeps restarting, and does not run at the moment. */
  CRASHED_AGAIN(Level.FAILING, false),
  /** It is expected, but has said goodbye and has not come back in time. */
  STAYS_AWAY(Level.FAILING, false),
  /** It is a job whose latest run has reported a failure. */
  RUN_FAILED(Level.FAILING, false),
  /** It is a job whose run has not started or not ended in time. */
  RUN_MISSED(Level.FAILING, false);

  /** What a health means for an alert, worst first. */
  public enum Level {
    /** It is worth an alert. */
    FAILING,
    /** It neither opens nor closes an alert. */
    UNSURE,
    /** It lets an alert close. */
    WELL
  }

  private final Level level;
  private final boolean isLive;

  Health(Level level, boolean isLive) {
    this.level = level;
    this.isLive = isLive;
  }

  /** Returns what this health means for an alert. */
  public Level level() {
    return level;
  }

  /** Returns whether it is worth an alert. */
  public boolean isFailing() {
    return level == Level.FAILING;
  }

  /** Returns whether the client does its work, as far as anybody knows. */
  public boolean isLive() {
    return isLive;
  }

  /** Returns whether the client keeps restarting. */
  public boolean isCrashLoop() {
    return this == RESTARTING || this == CRASHED_AGAIN;
  }

  /** Returns whether it is the failure of a job. */
  public boolean isOfJob() {
    return this == RUN_FAILED || this == RUN_MISSED;
  }

  /** Returns whether a node has seen the failure happen, so that no other node can refute it. */
  public boolean isWitnessed() {
    return this == RUN_FAILED || isCrashLoop();
  }
}
