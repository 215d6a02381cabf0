package io.phial.core.wire;

import java.nio.ByteBuffer;

/**
 * Addresses a frame to a node, so that a third node can relay it and the target can confirm it.
 *
 * @param target the id of the node that the content is for
 * @param number what the target repeats in its receipt, or {@link #NO_RECEIPT}
 * @param relayed true once a third node has passed it on
 */
public record Envelope(String target, int number, boolean relayed, ClientFrame content)
    implements Frame {
  /** The number of an envelope that the target does not confirm. */
  public static final int NO_RECEIPT = 0;

  /** Confirms that the envelope with this number has arrived. */
  public record Receipt(String sender, int number) implements ClientFrame {
    void write(ByteBuffer out) {
      WirePrimitives.writeId(sender, out);
      out.putInt(number);
    }

    static Receipt read(ByteBuffer in) throws MalformedFrameException {
      String sender = WirePrimitives.readId(in);
      WirePrimitives.need(in, Integer.BYTES);
      return new Receipt(sender, in.getInt());
    }
  }

  void write(ByteBuffer out) {
    WirePrimitives.writeId(target, out);
    FrameBodyCodec.write(content, out.putInt(number).put((byte) (relayed ? 1 : 0)));
  }

  static Envelope read(ByteBuffer in) throws MalformedFrameException {
    String target = WirePrimitives.readId(in);
    WirePrimitives.need(in, Integer.BYTES + 2);
    int number = in.getInt();
    boolean relayed = in.get() != 0;
    // Check the type first, because nested envelopes could overflow the stack.
    if (in.get(in.position()) != FrameBodyCodec.ENVELOPE
        && FrameBodyCodec.read(in) instanceof ClientFrame content) {
      return new Envelope(target, number, relayed, content);
    }
    throw new MalformedFrameException("an envelope must hold a frame about clients");
  }
}
