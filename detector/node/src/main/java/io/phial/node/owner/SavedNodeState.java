package io.phial.node.owner;

import io.phial.Endpoint;
import io.phial.core.member.Member;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.NodeInfoCodec;
import io.phial.core.wire.WirePrimitives;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The cluster state that a node keeps across a restart.
 *
 * @param incarnation the highest incarnation that this node used
 * @param era identifies one run of the cluster; empty if unknown
 * @param formatLevel the highest format level that the cluster has had; 0 if unknown
 * @param nodes all known nodes, including this one
 */
public record SavedNodeState(long incarnation, String era, int formatLevel, List<Row> nodes) {
  private static final int SEEDS_MAX = 64;

  static final SavedNodeState NONE = new SavedNodeState(0, "", 0, List.of());

  /**
   * A saved node.
   *
   * @param state its last gossip state
   */
  public record Row(NodeInfo node, String state, long incarnation) {
    static Row of(Member member) {
      return new Row(member.node(), member.state().name(), member.incarnation());
    }
  }

  /**
   * Encodes the incarnation, era and level as the first entry, then one entry per node. Readers
   * skip whatever follows in an entry, so each can grow.
   */
  List<byte[]> encode() {
    List<byte[]> entries = new ArrayList<>();
    byte[] name = era.getBytes(StandardCharsets.US_ASCII);
    entries.add(
        ByteBuffer.allocate(Long.BYTES + 2 + name.length)
            .putLong(incarnation)
            .put((byte) name.length)
            .put(name)
            .put((byte) formatLevel)
            .array());
    for (Row row : nodes) {
      byte[] state = row.state().getBytes(StandardCharsets.US_ASCII);
      ByteBuffer out = ByteBuffer.allocate(9 + state.length + NodeInfoCodec.BYTES_MAX);
      out.putLong(row.incarnation()).put((byte) state.length).put(state);
      NodeInfoCodec.write(row.node(), out);
      entries.add(Arrays.copyOf(out.array(), out.position()));
    }
    return entries;
  }

  /**
   * Decodes the state.
   *
   * @throws IOException if the entries are malformed
   */
  static SavedNodeState decode(List<byte[]> entries) throws IOException {
    try {
      ByteBuffer own = ByteBuffer.wrap(entries.get(0));
      long incarnation = own.getLong();
      String era = WirePrimitives.readString(own);
      int formatLevel = WirePrimitives.readByte(own);
      List<Row> rows = new ArrayList<>();
      for (byte[] entry : entries.subList(1, entries.size())) {
        ByteBuffer in = ByteBuffer.wrap(entry);
        long known = in.getLong();
        byte[] state = new byte[in.get()];
        in.get(state);
        rows.add(
            new Row(NodeInfoCodec.read(in), new String(state, StandardCharsets.US_ASCII), known));
      }
      return new SavedNodeState(incarnation, era, formatLevel, List.copyOf(rows));
    } catch (RuntimeException | MalformedFrameException e) {
      throw new IOException("malformed node snapshot", e);
    }
  }

  /** The gossip addresses of the other nodes. */
  public List<Endpoint> seeds(String selfId) {
    return nodes.stream()
        .filter(row -> !row.node().id().equals(selfId))
        .limit(SEEDS_MAX)
        .map(row -> row.node().gossip())
        .toList();
  }
}
