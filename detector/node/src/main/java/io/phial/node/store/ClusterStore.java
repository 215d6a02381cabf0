package io.phial.node.store;

import io.phial.core.placement.View;
import io.phial.core.saved.ClientRecord;
import io.vertx.core.Future;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The shared store, which holds the view and the records of services. It is slow, so beats never
 * wait for it.
 *
 * <p>Thread-safe and non-blocking. Futures complete within the operation timeout, on the caller's
 * Vert.x context if there is one. They fail while the store is unavailable.
 */
public interface ClusterStore {
  /** Returned by {@link #viewEpoch} before the first probe and after a failed one. */
  long EPOCH_UNKNOWN = -1;

  /** Joins the cluster; completes when the store can be used. */
  Future<Void> start();

  /** The current view; empty before the first one was written. */
  Future<Optional<View>> readView();

  /**
   * Returns the cached epoch of the stored view, 0 if there is no view, or {@link #EPOCH_UNKNOWN}.
   * The value is less than two seconds old while the store responds.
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

  /** Queues records to be written in batches. A full queue drops and counts its oldest record. */
  void putRecords(Collection<ClientRecord> records);

  /**
   * Queues the records of DEAD or LEFT clients for the next owner of their slots. They are kept for
   * the configured retention, subject to a quota. A single-node store removes them instead.
   */
  void retireRecords(Collection<ClientRecord> records);

  /** Returns the number of queued record changes, which other nodes may not see yet. */
  int recordsWaiting();

  /**
   * Writes a client's queued change first. Completes when the store has it, however long that is.
   */
  Future<Void> whenWritten(String id);

  /** As {@link #whenWritten(String)}, for all clients in the given slots. */
  Future<Void> whenWritten(BitSet slots);

  /** Reads all records in the given slots. */
  Future<List<ClientRecord>> readRecords(BitSet slots);

  /** Reads one of a few small values that last as long as the store. */
  Future<Optional<byte[]>> readMark(String name);

  /** Writes such a value. When a partition heals, the higher version wins. */
  Future<Void> writeMark(String name, long version, byte[] mark);

  /** Queues the removal of a record, because its client has become a job. */
  void removeRecord(String id);

  /**
   * Evicts a node that gossip declared dead. If the node has already restarted and joined the store
   * again, the new member stays.
   *
   * @param incarnation the last incarnation of the dead node
   */
  void memberDead(String nodeId, long incarnation);

  /**
   * Leaves and rejoins after this node was declared dead. Queued records are dropped and counted,
   * because other nodes took the clients over. Callers must write the records of their current
   * clients again.
   */
  Future<Void> rejoin();

  /** Leaves the cluster permanently. */
  Future<Void> stop();

  /** Returns the number of store members, including this node; 0 while unavailable. */
  int members();

  /** Returns the ids of the store members, including this node; empty while unavailable. */
  default Set<String> memberIds() {
    return Set.of();
  }

  /** Returns when the store last lost all copies of some records, in Unix milliseconds, or 0. */
  default long lossEpochMillis() {
    return 0;
  }

  /** True while operations succeed; for health and for marking answers as partial. */
  boolean isUsable();
}
