package io.phial.client;

import io.phial.Endpoint;

/** The socket operations that a {@link TcpProtocol} needs. */
interface TcpActions {
  /** Connects to the node of this index; {@code onConnected} or {@code onDisconnected} follows. */
  void connect(int node);

  /** False if a redirect to this IP literal would send the token to an unverified host. */
  default boolean mayFollow(Endpoint node) {
    return true;
  }

  /** Stores a redirect target, an IP literal, after the configured nodes. */
  void learn(Endpoint node);

  /** A name for the network that the open connection goes through. */
  String network();

  /** Writes to the open connection. */
  void write(byte[] bytes);

  /** Closes the connection or cancels the attempt, without a callback. */
  void disconnect();

  /** As {@link #disconnect}, and discards what the node has not received yet. */
  default void reset() {
    disconnect();
  }
}
