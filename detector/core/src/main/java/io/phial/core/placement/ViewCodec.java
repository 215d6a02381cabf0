package io.phial.core.placement;

import static io.phial.common.Bounds.check;

import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.common.WirePrimitives;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.NodeInfoCodec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Writes and reads a {@link View}: about 4.2 kB for 3 nodes.
 *
 * <p>Layout: version (1 byte), epoch (8), format level (1), number of nodes (2), the nodes, 4096
 * owners as varints, then {@link OptionalFields}. This layout must hold at every format level, so
 * that any node can find out the level. Stateless and thread-safe.
 */
public final class ViewCodec {
  /** Maximum size of an encoded view. */
  public static final int BYTES_MAX =
      1 + 8 + 1 + 2 + Placement.NODES_MAX * NodeInfoCodec.BYTES_MAX + 2 * Slots.COUNT;

  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 12;

  private ViewCodec() {}

  /**
   * Encodes a view.
   *
   * @throws IllegalArgumentException when the view is out of bounds
   */
  public static byte[] encode(View view) {
    int count = view.nodes().size();
    check(count >= 1 && count <= Placement.NODES_MAX, "nodes", "1 to 1024", count);
    check(view.owners().length == Slots.COUNT, "owners", "4096", view.owners().length);
    ByteBuffer out =
        ByteBuffer.allocate(HEADER_BYTES + count * NodeInfoCodec.BYTES_MAX + 2 * Slots.COUNT);
    out.put(VERSION).putLong(view.epoch()).put((byte) view.formatLevel()).putShort((short) count);
    for (NodeInfo node : view.nodes()) {
      NodeInfoCodec.write(node, out);
    }
    for (short owner : view.owners()) {
      if (owner < 0 || owner >= count) {
        throw new IllegalArgumentException("owner must be 0 to " + (count - 1) + ", was " + owner);
      }
      WirePrimitives.writeNumber(owner, out);
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /**
   * Decodes a view.
   *
   * @throws MalformedFrameException when the bytes are not a view; of kind UNKNOWN when a newer
   *     version wrote them
   */
  public static View decode(byte[] bytes) throws MalformedFrameException {
    if (bytes.length < HEADER_BYTES || bytes.length > BYTES_MAX) {
      throw new MalformedFrameException("bad view length");
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (in.get() != VERSION) {
      throw new MalformedFrameException(
          MalformedFrameException.Kind.UNKNOWN, "unknown view version");
    }
    long epoch = in.getLong();
    int formatLevel = in.get() & 0xFF;
    int count = in.getShort() & 0xFFFF;
    if (epoch < 0 || formatLevel < 1 || count < 1 || count > Placement.NODES_MAX) {
      throw new MalformedFrameException("bad view header");
    }
    NodeInfo[] nodes = new NodeInfo[count];
    for (int n = 0; n < count; n++) {
      nodes[n] = NodeInfoCodec.read(in);
      if (n > 0 && nodes[n].id().compareTo(nodes[n - 1].id()) <= 0) {
        throw new MalformedFrameException("nodes are not sorted by id");
      }
    }
    short[] owners = new short[Slots.COUNT];
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      owners[slot] = (short) WirePrimitives.readNumber(in, count - 1);
    }
    OptionalFields.read(in); // none is known yet
    return new View(epoch, List.of(nodes), owners, formatLevel);
  }
}
