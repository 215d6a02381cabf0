package io.phial.node.clients;

import io.phial.core.registry.Shard;
import java.util.HashMap;
import java.util.Map;

/**
 * Corrections for clients that another node declared LEFT. Each waits for the client's next beat,
 * because its connection may be half-open. Holds at most one per client. Shard thread only.
 */
final class PendingRefutations {
  private final Map<String, ClientShard.Task> waiting = new HashMap<>();

  void put(String id, ClientShard.Task refutation) {
    waiting.put(id, refutation);
  }

  /** Drops a correction, because a newer verdict has replaced the LEFT. */
  void cancel(String id) {
    waiting.remove(id);
  }

  // The task runs after the beat's own verdict, which cancels it. If the queue is full, the next
  // beat tries again.
  void onBeat(ClientShard shard, String id) {
    ClientShard.Task refutation = waiting.isEmpty() ? null : waiting.get(id);
    if (refutation != null) {
      shard.offer(
          (own, now) -> {
            if (own.shard().rowOf(id) != Shard.NONE && waiting.remove(id, refutation)) {
              refutation.run(own, now);
            }
          });
    }
  }

  /** Drops the corrections of clients that the shard no longer holds. */
  void sweep(Shard shard) {
    waiting.keySet().removeIf(id -> shard.rowOf(id) == Shard.NONE);
  }
}
