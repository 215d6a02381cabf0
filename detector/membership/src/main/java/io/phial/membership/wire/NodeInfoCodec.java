package io.phial.membership.wire;

import static io.phial.common.Bounds.check;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.common.WirePrimitives;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads a {@link NodeInfo}: some 25 bytes for a node with one IPv4 address.
 *
 * <p>Layout: id, zone, capacity (2 bytes), the gossip, tcp, udp and http endpoints, the lowest and
 * highest format level (1 each), then {@link OptionalFields} after their length. A node that passes
 * a rumour or view on drops the fields that it does not know. A host is one tag byte: 0 the same as
 * the endpoint before, 4 four bytes of IPv4, otherwise 6 and a text. Port 0 means off. Optional
 * field 1 is the HTTPS port, and field 2 the {@link Announcement}. Stateless and thread-safe.
 */
public final class NodeInfoCodec {
  /** Longest id. */
  public static final int ID_CHARS_MAX = WirePrimitives.ID_CHARS_MAX;

  /** Longest zone name. */
  public static final int ZONE_CHARS_MAX = 64;

  /** Longest host: an IPv6 literal with a scope. */
  public static final int HOST_CHARS_MAX = 64;

  /** Largest capacity. */
  public static final int CAPACITY_MAX = 1000;

  private static final int HTTPS_PORT = 1;
  private static final int ANNOUNCEMENT = 2;
  private static final int HTTPS_BYTES_MAX = 5;

  /** The announcement's tag and length, and a second byte for the length of all fields. */
  private static final int AROUND_ANNOUNCEMENT = 4;

  private static final int OPTIONAL_BYTES_MAX =
      HTTPS_BYTES_MAX + AROUND_ANNOUNCEMENT + Announcement.BYTES_MAX;

  /** Maximum encoded size of a {@link NodeInfo}. */
  public static final int BYTES_MAX =
      1
          + ID_CHARS_MAX
          + 1
          + ZONE_CHARS_MAX
          + 2
          + 4 * (1 + 1 + HOST_CHARS_MAX + 2)
          + 3
          + OPTIONAL_BYTES_MAX;

  private static final int SAME_HOST = 0;
  private static final int IPV4_HOST = 4;
  private static final int TEXT_HOST = 6;

  private NodeInfoCodec() {}

  /**
   * Writes a node.
   *
   * @throws IllegalArgumentException when a part of it is out of bounds; the buffer's position may
   *     have moved
   */
  public static void write(NodeInfo node, ByteBuffer out) {
    int capacity = node.capacity();
    String zone = node.zone();
    check(capacity >= 1 && capacity <= CAPACITY_MAX, "capacity", "1 to 1000", capacity);
    boolean isZone = zone.length() <= ZONE_CHARS_MAX && isPrintable(zone);
    check(isZone, "zone", "at most 64 printable ASCII characters", zone);
    WirePrimitives.writeId(node.id(), out);
    WirePrimitives.writeText(node.zone(), out);
    out.putShort((short) node.capacity());
    String host = "";
    for (Endpoint endpoint : endpoints(node)) {
      if (endpoint == null) {
        out.put((byte) SAME_HOST).putShort((short) 0);
      } else {
        writeEndpoint(endpoint, host, out);
        host = endpoint.host();
      }
    }
    out.put((byte) node.formats().lowest()).put((byte) node.formats().highest());
    ByteBuffer fields = ByteBuffer.allocate(OPTIONAL_BYTES_MAX);
    OptionalFields.write(HTTPS_PORT, node.httpsPort(), fields);
    OptionalFields.write(ANNOUNCEMENT, node.announcement().toBytes(), fields);
    WirePrimitives.writeNumber(fields.position(), out);
    out.put(fields.flip());
  }

  private static List<@Nullable Endpoint> endpoints(NodeInfo node) {
    return Arrays.asList(node.gossip(), node.tcp(), node.udp(), node.http());
  }

  /** An upper bound of the bytes that {@link #write} takes for this node. */
  static int bytesMax(NodeInfo node) {
    int bytes = 7 + node.id().length() + node.zone().length();
    for (Endpoint endpoint : endpoints(node)) {
      bytes += 4 + (endpoint == null ? 0 : Math.max(4, endpoint.host().length()));
    }
    int announced = node.announcement().bytesMax();
    bytes += announced == 0 ? 0 : AROUND_ANNOUNCEMENT + announced;
    return bytes + (node.httpsPort() == 0 ? 0 : HTTPS_BYTES_MAX);
  }

  /** Reads a node; every length is checked before it is used. */
  public static NodeInfo read(ByteBuffer in) throws MalformedFrameException {
    String id = WirePrimitives.readId(in);
    String zone = WirePrimitives.readText(in, ZONE_CHARS_MAX);
    WirePrimitives.need(in, 2);
    int capacity = in.getShort() & 0xFFFF;
    if (capacity < 1 || capacity > CAPACITY_MAX) {
      throw new MalformedFrameException("bad capacity");
    }
    @Nullable Endpoint[] at = new Endpoint[4];
    String host = "";
    for (int i = 0; i < at.length; i++) {
      host = readHost(in, host);
      WirePrimitives.need(in, 2);
      int port = in.getShort() & 0xFFFF;
      // Port 0 means off, which gossip cannot be.
      if (host.isEmpty() || (port == 0 && i == 0)) {
        throw new MalformedFrameException("bad endpoint");
      }
      at[i] = port == 0 ? null : new Endpoint(host, port);
    }
    FormatLevels formats =
        new FormatLevels(WirePrimitives.readByte(in), WirePrimitives.readByte(in));
    if (formats.lowest() < 1 || formats.highest() < formats.lowest()) {
      throw new MalformedFrameException("bad format levels");
    }
    OptionalFields fields = OptionalFields.read(WirePrimitives.readSlice(in));
    int https = (int) fields.number(HTTPS_PORT, 65_535);
    Announcement said = Announcement.read(fields.bytes(ANNOUNCEMENT));
    return new NodeInfo(id, zone, at[0], at[1], at[2], at[3], https, capacity, formats, said);
  }

  static boolean isPrintable(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < 0x20 || text.charAt(i) >= 0x7F) {
        return false;
      }
    }
    return true;
  }

  private static void writeEndpoint(Endpoint endpoint, String hostBefore, ByteBuffer out) {
    String host = endpoint.host();
    check(host.length() <= HOST_CHARS_MAX && isPrintable(host), "host", "a numeric address", host);
    boolean isSame = host.equals(hostBefore);
    long ipv4 = isSame ? -1 : ipv4(host);
    if (isSame) {
      out.put((byte) SAME_HOST);
    } else if (ipv4 >= 0) {
      out.put((byte) IPV4_HOST).putInt((int) ipv4);
    } else {
      out.put((byte) TEXT_HOST);
      WirePrimitives.writeText(host, out);
    }
    out.putShort((short) endpoint.port());
  }

  private static String readHost(ByteBuffer in, String hostBefore) throws MalformedFrameException {
    WirePrimitives.need(in, 1);
    return switch (in.get()) {
      case SAME_HOST -> hostBefore;
      case IPV4_HOST -> readIpv4(in);
      case TEXT_HOST -> WirePrimitives.readText(in, HOST_CHARS_MAX);
      default -> throw new MalformedFrameException("bad host tag");
    };
  }

  private static String readIpv4(ByteBuffer in) throws MalformedFrameException {
    WirePrimitives.need(in, 4);
    return dotted(in.getInt());
  }

  private static String dotted(int ip) {
    return (ip >>> 24) + "." + (ip >>> 16 & 0xFF) + "." + (ip >>> 8 & 0xFF) + "." + (ip & 0xFF);
  }

  /** The 32 bits of a dotted quad in its only canonical form, or -1 for any other text. */
  private static long ipv4(String host) {
    int address = 0;
    int octet = 0;
    for (int i = 0; i < host.length(); i++) {
      boolean isDot = host.charAt(i) == '.';
      address = isDot ? (address | octet) << 8 : address;
      octet = isDot ? 0 : octet * 10 + host.charAt(i) - '0';
    }
    // Any other text yields a number too, but not one that is spelled like it.
    return dotted(address | octet).equals(host) ? Integer.toUnsignedLong(address | octet) : -1;
  }
}
