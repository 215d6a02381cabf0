package io.phial.protocol;

import io.phial.common.ByteArrayNumbers;
import java.util.Arrays;

/**
 * Encodes tickets. Under access control, a node needs a session's ticket to derive the client's
 * key. Nodes remember tickets, so most beats go without one. Stateless and thread-safe.
 */
public final class SessionTickets {
  /** The ticket of every session of an open node. */
  public static final long NONE = 0;

  /** The bytes that a ticket adds to a datagram: {@value}. */
  public static final int HEADER_BYTES = 16;

  /** Length of a node's request for a ticket: {@value}. */
  public static final int REQUEST_BYTES = 6;

  private static final int TYPE = 5;

  private SessionTickets() {}

  /** Puts a ticket in front of a beat, goodbye or announcement. {@link #NONE} adds nothing. */
  public static byte[] attach(long ticket, byte[] datagram) {
    if (ticket == NONE) {
      return datagram;
    }
    byte[] data = RegistrationCodec.head(TYPE, ticket, HEADER_BYTES + datagram.length);
    System.arraycopy(datagram, 0, data, HEADER_BYTES, datagram.length);
    return data;
  }

  /** Returns the ticket in front of a datagram, or {@link #NONE}. */
  public static long read(byte[] data, int length) {
    boolean attached =
        length >= HEADER_BYTES + BeatCodec.BEAT_BYTES && RegistrationCodec.type(data) == TYPE;
    return attached ? ByteArrayNumbers.get(data, 8, 8) : NONE;
  }

  /** Encodes the request to repeat this datagram with its ticket. */
  public static byte[] request(byte[] datagram) {
    return Arrays.copyOf(datagram, REQUEST_BYTES);
  }

  /** Encodes the answer to a datagram that is not authentic although it has a ticket. */
  public static byte[] rejection(byte[] datagram) {
    return Arrays.copyOf(datagram, HEADER_BYTES);
  }

  /** True if a node says that it does not accept this ticket's key. Anyone can forge that. */
  public static boolean isRejection(byte[] data, int length, long ticket) {
    return length == HEADER_BYTES
        && RegistrationCodec.type(data) == TYPE
        && ByteArrayNumbers.get(data, 8, 8) == ticket;
  }

  /** True for a request to repeat the datagram with this counter. Anyone can forge one. */
  public static boolean isRequest(byte[] data, int length, int session, int counter) {
    return length == REQUEST_BYTES
        && BeatCodec.session(data) == session
        && BeatCodec.counter(data) == counter;
  }
}
