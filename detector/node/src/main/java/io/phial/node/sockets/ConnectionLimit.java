package io.phial.node.sockets;

import io.phial.common.FairShares;
import io.phial.membership.net.SourceAddress;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the connections of one HTTP port by closing the one that has been idle longest, of the
 * caller that has the most. Connections without credentials count by address, and go first while
 * they make up over a quarter of the idle ones. Idle connections therefore never lock out a health
 * probe. Connections with a long-running call are held, which exempts them from eviction, but they
 * cannot use the whole limit. Confined to the port's event loop.
 */
public final class ConnectionLimit {
  /**
   * Allowed even when files are short, so that concurrent health checks do not evict each other.
   */
  private static final int IDLE_MIN = 8;

  private final OpenFileBudget files;
  private final int connectionsMax;
  private final int heldMax;
  private final FairShares<HttpConnection> idleByAddress = new FairShares<>();
  private final FairShares<HttpConnection> idleBySubject = new FairShares<>();
  private final Map<HttpConnection, String> addresses = new HashMap<>();
  private final Map<HttpConnection, String> subjects = new HashMap<>();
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
    SocketAddress from = connection.remoteAddress();
    addresses.put(connection, from == null ? "" : SourceAddress.of(from.hostAddress()));
    asked(connection);
    int idle = idleByAddress.size() + idleBySubject.size();
    if (idle + held.size() <= connectionsMax && (idle <= IDLE_MIN || !files.isShort())) {
      return false;
    }
    FairShares<HttpConnection> crowded =
        idleByAddress.size() > Math.max(1, idle / 4) ? idleByAddress : idleBySubject;
    HttpConnection longest = crowded.evict();
    closed(longest);
    ConnectionCloser.evict(longest);
    return true;
  }

  /** Counts a connection for the subject of its credentials. An empty subject changes nothing. */
  public void identified(HttpConnection connection, String subject) {
    if (!subject.isEmpty()
        && addresses.containsKey(connection)
        && !subject.equals(subjects.put(connection, subject))) {
      idleByAddress.remove(connection);
      asked(connection);
    }
  }

  /** Marks a connection as recently used. */
  public void asked(HttpConnection connection) {
    String address = addresses.get(connection);
    if (address == null || held.containsKey(connection)) {
      return;
    }
    String subject = subjects.get(connection);
    if (subject == null) {
      idleByAddress.add(connection, address);
    } else {
      idleBySubject.add(connection, subject);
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
    idleByAddress.remove(connection);
    idleBySubject.remove(connection);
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
      asked(connection);
    }
  }

  /** Removes a closed connection. */
  public void closed(HttpConnection connection) {
    idleByAddress.remove(connection);
    idleBySubject.remove(connection);
    addresses.remove(connection);
    subjects.remove(connection);
    held.remove(connection);
  }

  /** Returns the limit. */
  public int connectionsMax() {
    return connectionsMax;
  }
}
