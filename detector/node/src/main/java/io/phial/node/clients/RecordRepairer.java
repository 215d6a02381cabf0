package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.Verdict;
import io.phial.node.cluster.ClusterStore;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Restores lost records of jobs and quiet clients that are disconnected. Without this, a takeover
 * would forget them or judge a job by an old beat. Such a client may have moved, so its record is
 * read first. One read runs at a time, and each client waits at most once. Shard thread only.
 */
final class RecordRepairer {
  private final ClientShard shard;
  private final ClusterStore store;
  private final String selfId;
  private final Set<String> waiting = new LinkedHashSet<>();

  RecordRepairer(ClientShard shard, ClusterStore store, String selfId) {
    this.shard = shard;
    this.store = store;
    this.selfId = selfId;
  }

  /** Queues a comparison with the store, if the client is expected to be disconnected. */
  void check(ClientRecord own) {
    if (isExpectedBack(own) && waiting.add(own.spec().id()) && waiting.size() == 1) {
      readNext();
    }
  }

  private static boolean isExpectedBack(ClientRecord own) {
    return own.spec().isJob()
        ? !own.isOver()
        : own.verdict() == Verdict.ALIVE && own.quietUntilEpochMillis() > 0;
  }

  // After a failure, the next checkpoint queues the clients again.
  private void readNext() {
    String id = waiting.iterator().next();
    store
        .readRecord(id)
        .onSuccess(stored -> shard.insist((own, now) -> onRead(id, stored, now)))
        .onFailure(cause -> shard.insist((own, now) -> waiting.clear()));
  }

  private void onRead(String id, Optional<ClientRecord> stored, long nowNanos) {
    waiting.remove(id);
    if (!waiting.isEmpty()) {
      readNext();
    }
    ClientRecord own = shard.record(id, selfId, nowNanos);
    if (own == null || !isExpectedBack(own) || shard.claiming().containsKey(id)) {
      return;
    }
    // During an announced silence, a record lacks the time of the last beat.
    if (stored.isEmpty() || (own.quietUntilEpochMillis() == 0 && own.supersedes(stored.get()))) {
      store.putRecords(List.of(own));
    }
  }
}
