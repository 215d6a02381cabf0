package io.phial.node.sockets;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long new connections have been waiting for this node, in any of its queues of
 * handshakes and token checks. A connection that waits for its peer is in no queue. Thread-safe.
 */
public final class AdmissionBacklog implements Shareable {
  private static final String KEY = AdmissionBacklog.class.getName();

  private final Set<Object> occupied = Collections.newSetFromMap(new IdentityHashMap<>());
  private long sinceNanos;
  private volatile boolean isNodeBehind;
  private @Nullable AdmissionBacklog ofRequests;

  /** Returns the backlog of a Vert.x instance. */
  public static AdmissionBacklog of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, AdmissionBacklog>getLocalMap(KEY)
        .computeIfAbsent(KEY, key -> new AdmissionBacklog());
  }

  /** Returns the backlog of the HTTP port, in which no client with a lasting connection waits. */
  public synchronized AdmissionBacklog ofRequests() {
    if (ofRequests == null) {
      ofRequests = new AdmissionBacklog();
    }
    return ofRequests;
  }

  /** Says whether the node's other work is late, so that new connections should wait. */
  public void setNodeBehind(boolean isBehind) {
    isNodeBehind = isBehind;
  }

  boolean isNodeBehind() {
    return isNodeBehind;
  }

  /** Records how many items wait in a queue. Call at least when it fills and when it empties. */
  public synchronized void report(Object queue, int waiting) {
    if (waiting == 0) {
      occupied.remove(queue);
    } else if (occupied.add(queue) && occupied.size() == 1) {
      sinceNanos = System.nanoTime();
    }
  }

  /** Returns the time since all queues were last empty, or 0 if they are empty now. */
  public long waitingNanos(long nowNanos) {
    return Math.max(
        connectionsWaitingNanos(nowNanos), ofRequests().connectionsWaitingNanos(nowNanos));
  }

  /** As {@link #waitingNanos}, without the queues {@linkplain #ofRequests of requests}. */
  public synchronized long connectionsWaitingNanos(long nowNanos) {
    return occupied.isEmpty() ? 0 : Math.max(0, nowNanos - sinceNanos);
  }
}
