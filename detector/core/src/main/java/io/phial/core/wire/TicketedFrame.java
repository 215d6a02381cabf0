package io.phial.core.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Forwarded datagrams with their {@link Tickets}, which the owner checks against its clients' ids.
 *
 * @param content beats, a beat with a payload, or a silence announcement
 * @param tickets one for each datagram; do not modify the array
 */
public record TicketedFrame(ClientFrame content, long[] tickets) implements ClientFrame {
  /** Maximum beats per frame. They take less room than {@link ForwardedBeats#BEATS_MAX} without. */
  public static final int BEATS_MAX = 85;

  /** Checks the length. */
  public TicketedFrame {
    if (tickets.length != count(content)) {
      throw new IllegalArgumentException(
          "tickets must be " + count(content) + ", was " + tickets.length);
    }
  }

  @Override
  public String sender() {
    return content.sender();
  }

  void write(ByteBuffer out) {
    FrameBodyCodec.write(content, out);
    for (long ticket : tickets) {
      out.putLong(ticket);
    }
  }

  static TicketedFrame read(ClientFrame content, ByteBuffer in) throws MalformedFrameException {
    WirePrimitives.need(in, count(content) * Long.BYTES);
    long[] tickets = new long[count(content)];
    Arrays.setAll(tickets, i -> in.getLong());
    return new TicketedFrame(content, tickets);
  }

  private static int count(ClientFrame content) {
    return content instanceof ForwardedBeats beats ? beats.count() : 1;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TicketedFrame frame
        && content.equals(frame.content)
        && Arrays.equals(tickets, frame.tickets);
  }

  @Override
  public int hashCode() {
    return 31 * content.hashCode() + Arrays.hashCode(tickets);
  }

  @Override
  public String toString() {
    return "TicketedFrame[" + content + "]";
  }
}
