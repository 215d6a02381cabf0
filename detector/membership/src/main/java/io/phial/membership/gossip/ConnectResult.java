package io.phial.membership.gossip;

/** The result of a TCP connection attempt to a node's gossip port. */
public enum ConnectResult {
  /** The connection was accepted. */
  ACCEPTED,
  /** The connection was refused, which suggests that the process is gone. */
  REFUSED,
  /** The attempt timed out or failed in another way. Inconclusive. */
  NO_ANSWER
}
