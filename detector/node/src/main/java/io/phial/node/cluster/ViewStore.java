package io.phial.node.cluster;

import io.phial.core.placement.View;
import io.phial.node.replication.ServiceTimingStore;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.Set;

/**
 * The view store, which holds the view and the timings of services. It is slow, so beats never wait
 * for it.
 *
 * <p>Thread-safe and non-blocking. Futures complete within the operation timeout, on the caller's
 * Vert.x context if there is one. They fail while the view store is unavailable.
 */
public interface ViewStore extends ServiceTimingStore {
  /** Returned by {@link #viewEpoch} before the first poll and after a failed one. */
  long EPOCH_UNKNOWN = -1;

  /** Joins the cluster; completes when the view store can be used. */
  Future<Void> start();

  /** The current view; empty before the first one was written. */
  Future<Optional<View>> readView();

  /**
   * Returns the cached epoch of the stored view, 0 if there is no view, or {@link #EPOCH_UNKNOWN}.
   * The value is less than two seconds old while the view store responds.
   */
  long viewEpoch();

  /**
   * Writes {@code next} if the stored epoch is still {@code expectedEpoch} (0 when there is no view
   * yet).
   *
   * @return true if written, false if another node wrote first
   */
  Future<Boolean> writeView(long expectedEpoch, View next);

  /** Adds a callback for possible view changes. It runs on any thread and must not block. */
  void onViewHint(Runnable hint);

  /**
   * Evicts a node that gossip declared dead. If the node has already restarted and joined the view
   * store again, the new member stays.
   *
   * @param incarnation the last incarnation of the dead node
   */
  void memberDead(String nodeId, long incarnation);

  /** Leaves and rejoins after this node was declared dead. */
  Future<Void> rejoin();

  /** Leaves the cluster permanently. */
  Future<Void> stop();

  /** Returns the number of view store members, including this node; 0 while unavailable. */
  int members();

  /** Returns the ids of the view store's members, including this node; empty while unavailable. */
  default Set<String> memberIds() {
    return Set.of();
  }

  /** True while operations succeed; for health and for marking answers as partial. */
  boolean isUsable();
}
