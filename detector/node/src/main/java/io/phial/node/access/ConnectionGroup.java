package io.phial.node.access;

import java.util.ArrayList;
import java.util.List;

/**
 * The open connections of a port. As a set, but each costs a reference only: it knows its place.
 * Belongs to the event loop of the connections.
 *
 * @param <T> their kind
 */
public final class ConnectionGroup<T extends NettyConnection> {
  private final ArrayList<T> members = new ArrayList<>();

  /** Takes one in that is in no crowd yet. */
  public void add(T connection) {
    connection.place = members.size();
    members.add(connection);
  }

  /** Lets one go; one that is not here is none of its business. */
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

  /** How many there are. */
  public int size() {
    return members.size();
  }

  /** All of them at this moment. */
  public List<T> all() {
    return List.copyOf(members);
  }
}
