package io.phial.client;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.SessionTickets;
import org.jspecify.annotations.Nullable;

/** Sends a session's datagrams, with its ticket wherever a node may lack it. Not thread-safe. */
final class TicketSender {
  private final DrivenClient.Network out;
  private long ticket = SessionTickets.NONE;
  // One bit for each node that has acknowledged a beat of this session.
  private long informed;
  // The newest datagram, if it went without the ticket.
  private byte @Nullable [] bare;
  private int bareNode;

  TicketSender(DrivenClient.Network out) {
    this.out = out;
  }

  /** Starts a session. Those of open nodes have {@link SessionTickets#NONE}. */
  void use(long newTicket) {
    ticket = newTicket;
    informed = 0;
    bare = null;
  }

  boolean hasTicket() {
    return ticket != SessionTickets.NONE;
  }

  boolean isRejection(byte[] data, int length) {
    return SessionTickets.isRejection(data, length, ticket);
  }

  /** Sends an ordinary beat. */
  void send(int node, byte[] datagram) {
    if (!hasTicket() || (informed & (1L << node)) == 0) {
      sendWithTicket(node, datagram);
    } else {
      bare = datagram.clone();
      bareNode = node;
      out.send(node, datagram);
    }
  }

  /** Sends a datagram that must count at the first attempt. */
  void sendWithTicket(int node, byte[] datagram) {
    bare = null;
    out.send(node, SessionTickets.attach(ticket, datagram));
  }

  /** Sends a datagram that gets no ack, and so must not take the place of the newest beat. */
  void sendAside(int node, byte[] datagram) {
    out.send(node, SessionTickets.attach(ticket, datagram));
  }

  void onAck(int node) {
    informed |= 1L << node;
  }

  /** Answers a node's request for the ticket. Requests can be forged, so once per beat at most. */
  void onDatagram(byte[] data, int length) {
    if (bare == null || length != SessionTickets.REQUEST_BYTES) {
      return;
    }
    if (SessionTickets.isRequest(data, length, BeatCodec.session(bare), BeatCodec.counter(bare))) {
      sendWithTicket(bareNode, bare);
    } else if (BeatCodec.session(data) == BeatCodec.session(bare)) {
      // The round trip is longer than the interval, so the request is for an earlier beat.
      informed = 0;
    }
  }
}
