package io.phial.agent;

/**
 * The result of one check. Immutable.
 *
 * @param state the observed state
 * @param detail a short human-readable description
 * @param birth increases with every start of the program; 0 if unknown
 */
record WatchResult(State state, String detail, long birth) {
  /** The possible outcomes of a check, from best to worst. */
  enum State {
    /** The program is healthy. */
    ALIVE,
    /** The program may be running, but fails the check. */
    SILENT,
    /** The program has not appeared yet. */
    ABSENT,
    /** The program was running and has exited. */
    GONE,
    /** As GONE, and its exit status shows a failure. */
    CRASHED
  }

  static WatchResult absent(String detail) {
    return new WatchResult(State.ABSENT, detail, 0);
  }

  static WatchResult alive(String detail, long birth) {
    return new WatchResult(State.ALIVE, detail, birth);
  }

  static WatchResult silent(String detail) {
    return new WatchResult(State.SILENT, detail, 0);
  }

  static WatchResult gone(String detail) {
    return new WatchResult(State.GONE, detail, 0);
  }

  static WatchResult crashed(String detail) {
    return new WatchResult(State.CRASHED, detail, 0);
  }

  boolean is(State other) {
    return state == other;
  }

  /** Returns whether the program does not run, as far as the check can tell. */
  boolean hasEnded() {
    return !is(State.ALIVE) && !is(State.SILENT);
  }

  /** Returns the worse of two results, with the later birth. */
  WatchResult worse(WatchResult other) {
    WatchResult worse = other.state.compareTo(state) > 0 ? other : this;
    return new WatchResult(worse.state, worse.detail, Math.max(birth, other.birth));
  }
}
