package io.phial.node.database;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.NodeInfoCodec;
import io.vertx.core.Future;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * What a node keeps about the cluster across a restart: the tables {@code self} and {@code nodes}.
 *
 * @param incarnation the highest incarnation that this node used
 * @param formatLevel the highest format level that the cluster has had; 0 if unknown
 * @param nodes all known nodes, including this one
 */
public record SavedNodeState(long incarnation, int formatLevel, List<SavedNode> nodes) {
  private static final int SEEDS_MAX = 64;

  /** The state of a node that has never run. */
  public static final SavedNodeState NONE = new SavedNodeState(0, 0, List.of());

  /**
   * A saved node.
   *
   * @param state its last gossip state
   */
  public record SavedNode(NodeInfo node, String state, long incarnation) {
    /** Returns what is saved of a member. */
    public static SavedNode of(PeerStatus member) {
      return new SavedNode(member.node(), member.state().name(), member.incarnation());
    }
  }

  /** Reads the state. A node that is unreadable is shown as lost. */
  public static Future<SavedNodeState> read(Database database) {
    return database.read(
        connection -> {
          List<SavedNode> nodes = readNodes(connection, database);
          try (Statement query = connection.createStatement();
              ResultSet own = query.executeQuery("SELECT incarnation, format_level FROM self")) {
            return own.next()
                ? new SavedNodeState(own.getLong(1), own.getInt(2), nodes)
                : new SavedNodeState(0, 0, nodes);
          }
        },
        NONE);
  }

  private static List<SavedNode> readNodes(Connection connection, Database database)
      throws SQLException {
    List<SavedNode> nodes = new ArrayList<>();
    int unreadable = 0;
    try (Statement query = connection.createStatement();
        ResultSet rows =
            query.executeQuery("SELECT info, state, incarnation FROM nodes ORDER BY id")) {
      while (rows.next()) {
        try {
          NodeInfo node = NodeInfoCodec.read(ByteBuffer.wrap(rows.getBytes(1)));
          nodes.add(new SavedNode(node, rows.getString(2), rows.getLong(3)));
        } catch (MalformedFrameException | BufferUnderflowException | IllegalArgumentException e) {
          unreadable++;
        }
      }
    }
    if (unreadable > 0) {
      database.onLoss("some of its nodes are unreadable", unreadable);
    }
    return List.copyOf(nodes);
  }

  /** Replaces the saved state with this one. */
  public Future<Void> write(Database database) {
    return database.write("list of nodes", this::replace);
  }

  private int replace(Connection connection) throws SQLException {
    try (PreparedStatement own =
            connection.prepareStatement("REPLACE INTO self VALUES (1, ?, '', ?)");
        PreparedStatement clear = connection.prepareStatement("DELETE FROM nodes");
        PreparedStatement put =
            connection.prepareStatement("REPLACE INTO nodes VALUES (?, ?, ?, ?)")) {
      own.setLong(1, incarnation);
      own.setInt(2, formatLevel);
      own.executeUpdate();
      clear.executeUpdate();
      for (SavedNode row : nodes) {
        ByteBuffer info = ByteBuffer.allocate(NodeInfoCodec.BYTES_MAX);
        NodeInfoCodec.write(row.node(), info);
        put.setString(1, row.node().id());
        put.setString(2, row.state());
        put.setLong(3, row.incarnation());
        put.setBytes(4, Arrays.copyOf(info.array(), info.position()));
        put.executeUpdate();
      }
    }
    return nodes.size();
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
