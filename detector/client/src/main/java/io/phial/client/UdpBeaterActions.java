package io.phial.client;

/** The socket operations that a {@link UdpBeater} needs. */
interface UdpBeaterActions {
  /** Sends a datagram to the node at this index. It may be dropped. */
  void datagram(int node, byte[] data);

  /** True if the node's host is an IP literal or has been resolved. */
  boolean isKnown(int node);

  /** A new attempt with this node begins: its name may be looked up again. */
  void refresh(int node);

  /** True if the client gets its key over HTTP. */
  default boolean requestsSessions() {
    return false;
  }

  /** Starts a POST; {@code onSessionResponse} or {@code onSessionFailure} follows later. */
  default void requestSession(String target) {}
}
