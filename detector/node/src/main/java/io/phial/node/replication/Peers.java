package io.phial.node.replication;

import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;

/**
 * The other nodes of a {@link ReplicatedStore}. Results complete on its loop, or fail after {@value
 * #TIMEOUT_MILLIS} ms.
 */
public interface Peers {
  /** The time after which a request fails. */
  long TIMEOUT_MILLIS = 2_000;

  /**
   * Asks which rows a node has. To stay small, it names only the streams that have grown lately.
   *
   * @param recent what the asking node has of those
   * @param digest of its other streams
   * @param isStaying false if it is about to stop
   */
  record InventoryRequest(
      String node, long clock, List<SequenceRange> recent, long digest, boolean isStaying) {
    /** Rejects missing values. */
    public InventoryRequest {
      Objects.requireNonNull(node, "node");
      recent = List.copyOf(recent);
    }
  }

  /**
   * Answers an {@link InventoryRequest}.
   *
   * @param epochMillis the node's own wall clock
   * @param steadyMillis for how long that has run without a step
   * @param held the rows that the node has had, of the question's streams or of all
   * @param isComplete true if it covers all streams, because the digests differ
   * @param expired if it is complete, the sequence ranges that no longer have their removals
   * @param isSaving whether the node's disk takes what it gets
   * @param isStarted false while its {@code clock} may lack the time for which it was down
   */
  record Inventory(
      long clock,
      long epochMillis,
      long steadyMillis,
      List<SequenceRange> held,
      boolean isComplete,
      List<SequenceRange> expired,
      boolean isSaving,
      boolean isStarted,
      boolean isStaying) {
    /** Rejects missing values. */
    public Inventory {
      held = List.copyOf(held);
      expired = List.copyOf(expired);
    }
  }

  /** Returns the other nodes that are likely to answer, in order. Thread-safe. */
  List<String> ids();

  /** Returns whether this node was told to join another one. Thread-safe. */
  default boolean hasOtherSeeds() {
    return false;
  }

  /** Calls {@link ReplicatedStore#onRows} on the other nodes. The calls may be lost. */
  void publish(RowBatch batch);

  /** Calls {@link ReplicatedStore#onStore}. */
  Future<?> store(String node, RowBatch batch);

  /** Calls {@link ReplicatedStore#onQuestion}. */
  Future<Inventory> ask(String node, InventoryRequest question);

  /** Calls {@link ReplicatedStore#onFetch}. */
  Future<RowBatch> fetch(String node, SequenceRange range);

  /** Calls {@link ReplicatedStore#onStates}. */
  Future<ServiceStatePage> states(String node, int[] slots);
}
