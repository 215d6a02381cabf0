package io.phial.node.sockets;

import io.vertx.core.http.HttpConnection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits the connections of one HTTP port by closing the one that has been idle longest. Idle
 * connections therefore never lock out a health probe. Connections with a long-running call are
 * held, which exempts them from eviction, but they cannot use the whole limit. Confined to the
 * port's event loop.
 */
public final class ConnectionLimit {
  /**
   * Allowed even when files are short, so that concurrent health checks do not evict each other.
   */
  private static final int IDLE_MIN = 8;

  private final OpenFileBudget files;
  private final int connectionsMax;
  private final int heldMax;
  private final LinkedHashSet<HttpConnection> idle = new LinkedHashSet<>();
  private final Map<HttpConnection, Integer> held = new HashMap<>();

  /**
   * Creates a limit with no connections.
   *
   * @param connectionsMax 1 or more; three quarters of them can be held
   * @param files lowers the limit while open files are short
   */
  public ConnectionLimit(int connectionsMax, OpenFileBudget files) {
    this.files = files;
    this.connectionsMax = connectionsMax;
    this.heldMax = connectionsMax - (connectionsMax + 3) / 4;
  }

  /**
   * Adds a connection.
   *
   * @return true if another connection was evicted
   */
  public boolean opened(HttpConnection connection) {
    idle.add(connection);
    if (idle.size() + held.size() <= connectionsMax
        && (idle.size() <= IDLE_MIN || !files.isShort())) {
      return false;
    }
    HttpConnection longest = idle.iterator().next();
    idle.remove(longest);
    // Ignore failures: the connection is gone either way.
    longest.close().otherwiseEmpty();
    return true;
  }

  /** Marks a connection as recently used. */
  public void asked(HttpConnection connection) {
    if (idle.remove(connection)) {
      idle.add(connection);
    }
  }

  /**
   * Protects a connection from eviction during a long-running call.
   *
   * @return false if too many connections are already held
   */
  public boolean hold(HttpConnection connection) {
    if (!held.containsKey(connection) && held.size() >= heldMax) {
      return false;
    }
    idle.remove(connection);
    held.merge(connection, 1, Integer::sum);
    return true;
  }

  /** Releases the hold of one call. */
  public void release(HttpConnection connection) {
    Integer calls = held.get(connection);
    if (calls != null && calls > 1) {
      held.put(connection, calls - 1);
    } else if (calls != null) {
      held.remove(connection);
      idle.add(connection);
    }
  }

  /** Removes a closed connection. */
  public void closed(HttpConnection connection) {
    idle.remove(connection);
    held.remove(connection);
  }

  /** Returns the connections with a long-running call. */
  public Set<HttpConnection> held() {
    return Set.copyOf(held.keySet());
  }
}
