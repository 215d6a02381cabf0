package io.phial.node.sockets;

import io.vertx.core.http.HttpConnection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The connections of one HTTP port, bounded, with room for newcomers at any time: beyond the bound
 * the one that has asked for nothing for the longest time is closed. So idle connections never keep
 * a health probe out. Those with a long call are held and stay; they never take all the room.
 * Belongs to the port's event loop.
 */
public final class ConnectionLimit {
  private final int connectionsMax;
  private final int heldMax;
  private final LinkedHashSet<HttpConnection> idle = new LinkedHashSet<>();
  private final Map<HttpConnection, Integer> held = new HashMap<>();

  /**
   * Begins empty.
   *
   * @param connectionsMax 1 or more; three quarters of them can be held
   */
  public ConnectionLimit(int connectionsMax) {
    this.connectionsMax = connectionsMax;
    this.heldMax = connectionsMax - (connectionsMax + 3) / 4;
  }

  /**
   * Takes a connection in.
   *
   * @return true when another one was closed for it
   */
  public boolean opened(HttpConnection connection) {
    idle.add(connection);
    if (idle.size() + held.size() <= connectionsMax) {
      return false;
    }
    HttpConnection longest = idle.iterator().next();
    idle.remove(longest);
    // Whether the close succeeds or it was closed already: it is gone.
    longest.close().otherwiseEmpty();
    return true;
  }

  /** A connection asks for something. */
  public void asked(HttpConnection connection) {
    if (idle.remove(connection)) {
      idle.add(connection);
    }
  }

  /**
   * A long call begins.
   *
   * @return false when too many connections have one
   */
  public boolean hold(HttpConnection connection) {
    if (!held.containsKey(connection) && held.size() >= heldMax) {
      return false;
    }
    idle.remove(connection);
    held.merge(connection, 1, Integer::sum);
    return true;
  }

  /** A long call is over. */
  public void release(HttpConnection connection) {
    Integer calls = held.get(connection);
    if (calls != null && calls > 1) {
      held.put(connection, calls - 1);
    } else if (calls != null) {
      held.remove(connection);
      idle.add(connection);
    }
  }

  /** A connection is closed. */
  public void closed(HttpConnection connection) {
    idle.remove(connection);
    held.remove(connection);
  }

  /** The connections with a long call. */
  public Set<HttpConnection> held() {
    return Set.copyOf(held.keySet());
  }
}
