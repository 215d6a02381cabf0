package io.phial.core.report;

import io.phial.core.placement.Slots;
import io.phial.protocol.ClientIds;

/** Names the client of a report, in the way that its protocol does. Immutable. */
public sealed interface Sender {
  /** Returns the client's slot. */
  int slot();

  /** Returns whether only a connection identifies the client. Its access node then judges it. */
  default boolean isAnonymous() {
    return this instanceof Connected from && from.id().startsWith(ClientIds.ANONYMOUS_PREFIX);
  }

  /** A client that sends its id with each message. */
  record Named(String id) implements Sender {
    @Override
    public int slot() {
      return Slots.slotOf(id);
    }
  }

  /**
   * A client's connection. Its reports arrive in order.
   *
   * @param number tells the connections of one access node apart
   */
  record Connected(String id, int number) implements Sender {
    @Override
    public int slot() {
      return Slots.slotOf(id);
    }
  }

  /**
   * One authentic datagram.
   *
   * @param ticket the ticket that authenticated it; 0 on an open node
   * @param sequence its counter, 0 to 65535
   */
  record Datagram(int session, long ticket, int sequence) implements Sender {
    @Override
    public int slot() {
      return Slots.slotOfSession(session);
    }
  }
}
