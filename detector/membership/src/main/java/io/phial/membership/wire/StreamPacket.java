package io.phial.membership.wire;

import static io.phial.common.WirePrimitives.readNumber;
import static io.phial.common.WirePrimitives.writeNumber;

import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.common.WirePrimitives;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One packet of the stream between two nodes: an acknowledgement, and perhaps a batch of messages.
 * Times are on the sender's monotonic clock.
 *
 * @param relay the third node that has passed it on, or null
 * @param fromIncarnation identifies the sender's end of the stream, and grows when that end starts
 *     again
 * @param toIncarnation the receiver's end as the sender knows it; 0 until it has heard from there
 * @param acknowledged the number of the last batch that the sender has received
 * @param offsetNanos the sender's clock minus the receiver's, plus the least delay that it has seen
 */
public record StreamPacket(
    String from,
    String to,
    @Nullable String relay,
    long fromIncarnation,
    long toIncarnation,
    long acknowledged,
    long sentNanos,
    long offsetNanos,
    @Nullable Batch batch)
    implements Frame {

  /** Maximum size of a batch's messages. */
  public static final int MESSAGES_BYTES_MAX = 64 * 1024;

  /** Maximum size of a sealed packet. */
  public static final int BYTES_MAX = MESSAGES_BYTES_MAX + 1024;

  private static final int RELAYED = 1;
  private static final int HAS_BATCH = 2;
  private static final int PAUSES = 4;

  /**
   * Messages that are delivered once, and in the order of the batches' numbers.
   *
   * @param number 1 for the first batch of a stream
   * @param watermarkNanos the sender has now passed on all input that arrived before this time
   * @param epoch the view by which it routed that input
   * @param pauses true if no ticks follow until there are reports again
   */
  public record Batch(
      long number, long watermarkNanos, long epoch, boolean pauses, ByteBuffer messages) {}

  /** Returns the packet as a third node passes it on. */
  public StreamPacket relayedBy(String node) {
    return new StreamPacket(
        from,
        to,
        node,
        fromIncarnation,
        toIncarnation,
        acknowledged,
        sentNanos,
        offsetNanos,
        batch);
  }

  void write(ByteBuffer out) {
    WirePrimitives.writeId(from, out);
    WirePrimitives.writeId(to, out);
    int flags = batch == null ? 0 : HAS_BATCH | (batch.pauses ? PAUSES : 0);
    out.put((byte) (flags | (relay != null ? RELAYED : 0)));
    if (relay != null) {
      WirePrimitives.writeId(relay, out);
    }
    writeNumber(fromIncarnation, out);
    writeNumber(toIncarnation, out);
    writeNumber(acknowledged, out);
    out.putLong(sentNanos).putLong(offsetNanos);
    if (batch != null) {
      writeNumber(batch.number, out);
      writeNumber(batch.epoch, out);
      writeNumber(batch.messages.remaining(), out.putLong(batch.watermarkNanos));
      out.put(batch.messages.duplicate());
    }
  }

  static StreamPacket read(ByteBuffer in) throws MalformedFrameException {
    String from = WirePrimitives.readId(in);
    String to = WirePrimitives.readId(in);
    int flags = WirePrimitives.readByte(in);
    StreamPacket packet =
        new StreamPacket(
            from,
            to,
            (flags & RELAYED) != 0 ? WirePrimitives.readId(in) : null,
            readNumber(in, Long.MAX_VALUE),
            readNumber(in, Long.MAX_VALUE),
            readNumber(in, Long.MAX_VALUE),
            WirePrimitives.readLong(in),
            WirePrimitives.readLong(in),
            (flags & HAS_BATCH) == 0 ? null : readBatch(in, (flags & PAUSES) != 0));
    OptionalFields.read(in);
    return packet;
  }

  private static Batch readBatch(ByteBuffer in, boolean pauses) throws MalformedFrameException {
    long number = readNumber(in, Long.MAX_VALUE);
    long epoch = readNumber(in, Long.MAX_VALUE);
    long watermarkNanos = WirePrimitives.readLong(in);
    byte[] messages = WirePrimitives.readBytes(in);
    if (messages.length > MESSAGES_BYTES_MAX) {
      throw new MalformedFrameException("batch too long");
    }
    return new Batch(number, watermarkNanos, epoch, pauses, ByteBuffer.wrap(messages));
  }
}
