package io.phial.membership.wire;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.OptionalFields;
import io.phial.common.Xxh64;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes frames between nodes.
 *
 * <p>Layout, big-endian: format (1 byte: seal kind in the high nibble, version in the low), fence
 * (the top 2 bytes of the cluster label's XXH64), the seal's header, then the sealed type (1) and
 * body. The decoder checks size, fence, format, seal, type and body, in that order. Any failure
 * rejects the whole frame with a {@link MalformedFrameException}.
 *
 * <p>New frame types can be added freely. A body may end with {@link OptionalFields}. Any other
 * change requires a new version, which one release must be able to read before a later release
 * writes it.
 *
 * <p>Thread-safe if its seals are, as the plain seal is.
 */
public final class FrameCodec {
  /** Maximum size of a UDP frame, chosen to avoid fragmentation on typical networks. */
  public static final int DATAGRAM_BYTES_MAX = 1400;

  /** Maximum size of a TCP frame. */
  public static final int STREAM_BYTES_MAX = 512 * 1024;

  /** Maximum size of a frame excluding its rumours or roster entries. */
  public static final int ENVELOPE_BYTES_MAX = 160;

  /** The format version that this codec writes. */
  static final int VERSION = 1;

  private static final int HEADER_BYTES = 3;
  private static final int KINDS = 16;

  private final short fence;
  private final FrameSeal seal;
  private final @Nullable FrameSeal[] accepted = new FrameSeal[KINDS];

  /** A codec with the plain seal of this cluster. */
  public FrameCodec(String clusterLabel) {
    this(clusterLabel, new ChecksumSeal(clusterLabel));
  }

  /**
   * Creates a codec with the given seals.
   *
   * @param seal used for encoding and accepted when decoding
   * @param alsoAccepted additional seals to accept, each of a different kind
   */
  public FrameCodec(String clusterLabel, FrameSeal seal, FrameSeal... alsoAccepted) {
    this.fence = (short) (Xxh64.hash(clusterLabel, 0) >>> 48);
    this.seal = seal;
    for (FrameSeal other : alsoAccepted) {
      accepted[other.kind()] = other;
    }
    accepted[seal.kind()] = seal;
  }

  /**
   * Returns a cluster's checksum seal, which detects corruption but does not stop attackers.
   * Thread-safe.
   */
  public static FrameSeal plainSeal(String clusterLabel) {
    return new ChecksumSeal(clusterLabel);
  }

  /**
   * Appends a frame.
   *
   * @return the number of bytes written
   * @throws IllegalArgumentException when a part of the frame is out of bounds
   * @throws BufferOverflowException when the buffer is too small; its position is as before
   */
  public int encode(Frame frame, ByteBuffer out) {
    int start = out.position();
    out.order(ByteOrder.BIG_ENDIAN);
    try {
      out.put((byte) (seal.kind() << 4 | VERSION)).putShort(fence);
      seal.begin(out);
      int bodyStart = out.position();
      FrameBodyCodec.write(frame, out);
      seal.seal(out, start, bodyStart);
    } catch (BufferOverflowException e) {
      out.position(start);
      throw e;
    }
    return out.position() - start;
  }

  /**
   * Decodes a frame, consuming all remaining bytes in the buffer.
   *
   * @throws MalformedFrameException when the bytes are not a frame for this node
   */
  public Frame decode(ByteBuffer in) throws MalformedFrameException {
    int start = in.position();
    int limit = in.limit();
    in.order(ByteOrder.BIG_ENDIAN);
    try {
      if (limit - start > STREAM_BYTES_MAX) {
        throw new MalformedFrameException(Kind.TOO_BIG, "frame too big");
      }
      if (limit - start < HEADER_BYTES) {
        throw new MalformedFrameException("frame too short");
      }
      if (in.getShort(start + 1) != fence) {
        throw new MalformedFrameException(Kind.FOREIGN, "another cluster");
      }
      ByteBuffer body = sealOf(in.get(start)).open(in, start, start + HEADER_BYTES);
      Frame frame = FrameBodyCodec.read(body.order(ByteOrder.BIG_ENDIAN));
      OptionalFields.read(body); // none is known yet
      return frame;
    } finally {
      in.position(limit);
    }
  }

  private FrameSeal sealOf(byte format) throws MalformedFrameException {
    int kind = format >> 4 & 0xF;
    if ((format & 0xF) != VERSION || kind > AesGcmSeal.KIND) {
      throw new MalformedFrameException(Kind.UNKNOWN, "unknown version");
    }
    FrameSeal found = accepted[kind];
    if (found == null) {
      throw new MalformedFrameException(Kind.UNSEALED, "seal kind not accepted");
    }
    return found;
  }

  /** Returns the most bytes that a frame with these roster entries can take. */
  public static int bytesMax(List<RosterSyncEntry> states) {
    return ENVELOPE_BYTES_MAX + states.stream().mapToInt(RosterSyncEntry::bytesMax).sum();
  }
}
