package io.phial.client;

/**
 * What the results of a program's health check add up to.
 *
 * @param failures how many checks in a row have failed
 * @param why the reason for the cluster; empty while the check passes
 */
record Health(State state, int failures, boolean hasPassed, String why) {
  static final Health STARTING = new Health(State.WAITING, 0, false, "never came up");
  static final Health PASSING = new Health(State.PASSING, 0, true, "");

  private static final int FAILURES_MAX = 3;
  private static final int START_FAILURES_MAX = 60;

  enum State {
    /** The client beats. */
    PASSING,
    /** The client sends nothing, and waits for more results. */
    WAITING,
    /** The client reports a failure. */
    FAILED
  }

  /** Returns the health after another failed check. */
  Health failed(String problem) {
    int limit = hasPassed ? FAILURES_MAX : START_FAILURES_MAX;
    int count = Math.min(failures + 1, limit);
    String reason = hasPassed ? problem : STARTING.why + ": " + problem;
    return new Health(count == limit ? State.FAILED : State.WAITING, count, hasPassed, reason);
  }

  boolean isPassing() {
    return state == State.PASSING;
  }

  /** One or two failed checks do not count, because they are usual during an orderly shutdown. */
  boolean forbidsGoodbye() {
    return !hasPassed || state == State.FAILED;
  }
}
