package io.phial.node.ingress;

import java.util.ArrayList;
import java.util.List;

/**
 * The set of a port's open connections. Each connection stores its own index, so an entry costs
 * only one reference. Confined to the connections' event loop.
 *
 * @param <T> the connection type
 */
public final class ConnectionGroup<T extends NettyConnection> {
  private final ArrayList<T> members = new ArrayList<>();

  /** Adds a connection that is not yet in any group. */
  public void add(T connection) {
    connection.place = members.size();
    members.add(connection);
  }

  /** Removes a connection. Does nothing if it is in no group. */
  @SuppressWarnings("ReferenceEquality") // A connection is known by its identity.
  public void remove(T connection) {
    int place = connection.place;
    if (place >= 0) {
      connection.place = -1;
      T last = members.remove(members.size() - 1);
      if (last != connection) {
        members.set(place, last);
        last.place = place;
      }
    }
  }

  /** Returns the number of connections. */
  public int size() {
    return members.size();
  }

  /** Returns a snapshot of the connections. */
  public List<T> all() {
    return List.copyOf(members);
  }
}
