package io.phial.core.registry;

/** The cluster's assessment of a client. */
public enum Verdict {
  /** The node cannot decide yet because it has just taken over the client or is impaired. */
  UNKNOWN,
  /** The client's beats arrive as expected. */
  ALIVE,
  /** The client has been silent for unusually long but may still recover. */
  SUSPECT,
  /**
   * The client stayed silent past its grace period, disconnected without a goodbye, or was reported
   * gone. It stays DEAD until it beats again.
   */
  DEAD,
  /** The client said goodbye. */
  LEFT
}
