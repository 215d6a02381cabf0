package io.phial.core.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * What the node that is connected to the MQTT broker tells the owner of some clients.
 *
 * @param sender the node that holds the connection
 * @param stream changes whenever messages may have been missed
 * @param sequence increases with each report of a stream; a retransmission repeats it
 * @param items in the order in which they happened; together at most {@value #ITEM_BYTES_MAX} bytes
 */
public record BrokerReport(String sender, long stream, long sequence, List<Item> items)
    implements ClientFrame {
  /** The room for items in one datagram. */
  public static final int ITEM_BYTES_MAX = 1200;

  private static final long MILLIS_MAX = 31 * 86_400_000L;

  /** The position in this list is the code on the wire. Only append. */
  private static final List<Kind> KINDS =
      List.of(Kind.CONNECTED, Kind.AWAY, Kind.MESSAGE, Kind.ONLINE, Kind.WILL, Kind.RETAINED_WILL);

  /** What happened. */
  public enum Kind {
    /** The broker answered a ping. */
    CONNECTED,
    /** The connection failed or could not be opened. */
    AWAY,
    /** A client published a message. */
    MESSAGE,
    /** A client replaced its last will. This does not register an unknown client. */
    ONLINE,
    /** The broker has just published a client's last will. */
    WILL,
    /** The broker holds a last will of unknown age. */
    RETAINED_WILL
  }

  /**
   * One observation.
   *
   * @param id the client, or empty if the item is about the connection
   * @param intervalMillis the declared interval, or 0 to learn it
   * @param graceMillis the declared grace, or 0 for none
   */
  public record Item(Kind kind, String id, long intervalMillis, long graceMillis) {
    /** Creates an item that declares nothing. */
    public Item(Kind kind, String id) {
      this(kind, id, 0, 0);
    }

    /** Returns an upper bound of the encoded size. */
    public int bytesMax() {
      return 12 + id.getBytes(StandardCharsets.UTF_8).length;
    }
  }

  /** Confirms that the owner has applied a report. */
  public record Ack(String sender, long stream, long sequence) implements ClientFrame {
    void write(ByteBuffer out) {
      WirePrimitives.writeId(sender, out);
      out.putLong(stream).putLong(sequence);
    }

    static Ack read(ByteBuffer in) throws MalformedFrameException {
      String sender = WirePrimitives.readId(in);
      WirePrimitives.need(in, 2 * Long.BYTES);
      return new Ack(sender, in.getLong(), in.getLong());
    }
  }

  /** Returns the acknowledgement that the given node sends for this report. */
  public Ack ackBy(String node) {
    return new Ack(node, stream, sequence);
  }

  void write(ByteBuffer out) {
    ackBy(sender).write(out);
    out.put((byte) items.size());
    for (Item item : items) {
      byte[] id = item.id().getBytes(StandardCharsets.UTF_8);
      out.put((byte) KINDS.indexOf(item.kind())).put((byte) id.length).put(id);
      WirePrimitives.writeNumber(item.intervalMillis(), out);
      WirePrimitives.writeNumber(item.graceMillis(), out);
    }
  }

  static BrokerReport read(ByteBuffer in) throws MalformedFrameException {
    Ack head = Ack.read(in);
    List<Item> items = new ArrayList<>();
    for (int left = WirePrimitives.readByte(in); left > 0; left--) {
      Kind kind = KINDS.get((int) WirePrimitives.readNumber(in, KINDS.size() - 1));
      byte[] bytes = new byte[WirePrimitives.readByte(in)];
      WirePrimitives.need(in, bytes.length);
      in.get(bytes);
      String id = new String(bytes, StandardCharsets.UTF_8);
      boolean aboutConnection = kind == Kind.CONNECTED || kind == Kind.AWAY;
      if (aboutConnection ? !id.isEmpty() : !ClientIds.isValid(id)) {
        throw new MalformedFrameException("bad client id");
      }
      long intervalMillis = WirePrimitives.readNumber(in, MILLIS_MAX);
      items.add(new Item(kind, id, intervalMillis, WirePrimitives.readNumber(in, MILLIS_MAX)));
    }
    return new BrokerReport(head.sender(), head.stream(), head.sequence(), List.copyOf(items));
  }
}
