package io.phial.client;

/** Where a {@link UdpBeater}'s datagrams go. */
interface UdpBeaterActions {
  /** Sends a datagram to the node of this index, soon or never. */
  void datagram(int node, byte[] data);

  /** True when the node's address is known: its host is a literal, or was found. */
  boolean isKnown(int node);

  /** A new attempt with this node begins: its name may be looked up again. */
  void refresh(int node);
}
