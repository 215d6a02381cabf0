package io.phial;

/** The cluster's assessment of a client. */
public enum Verdict {
  /** The node cannot decide yet, for example after a takeover or while the program is starting. */
  UNKNOWN,
  /** The client's beats arrive as expected. */
  ALIVE,
  /** The client has been silent for unusually long but may still recover. */
  SUSPECT,
  /**
   * The client stayed silent past its deadline, disconnected without a goodbye, or was reported
   * gone. It stays DEAD until it beats again.
   */
  DEAD,
  /** The client said goodbye. */
  LEFT;

  /** Returns whether this is DEAD or LEFT, which silence cannot change. */
  public boolean isOver() {
    return this == DEAD || this == LEFT;
  }
}
