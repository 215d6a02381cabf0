package io.phial.node.cluster;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queues the latest unwritten change per client id. Above {@code capacity} ids, the oldest change
 * is dropped. Thread-safe; each call holds a lock briefly.
 *
 * <p>The batch in flight stays pending until {@link #done} or {@link #giveBack}, so this node reads
 * its own writes.
 */
final class RecordQueue {
  private final int capacity;
  private final LinkedHashMap<String, RecordChange> waiting = new LinkedHashMap<>();
  private Map<String, RecordChange> underWay = Map.of();

  RecordQueue(int capacity) {
    this.capacity = capacity;
  }

  /** Queues a change; returns how many others were dropped for it, 0 or 1. */
  synchronized int offer(String id, RecordChange change) {
    int dropped = 0;
    if (waiting.size() >= capacity && !waiting.containsKey(id)) {
      waiting.remove(waiting.keySet().iterator().next());
      dropped = 1;
    }
    waiting.put(id, change);
    return dropped;
  }

  /** Takes the oldest changes. Returns none while another batch is in flight. */
  synchronized Map<String, RecordChange> take(int max) {
    if (!underWay.isEmpty() || waiting.isEmpty()) {
      return Map.of();
    }
    Map<String, RecordChange> batch = new LinkedHashMap<>();
    var each = waiting.entrySet().iterator();
    while (batch.size() < max && each.hasNext()) {
      var change = each.next();
      batch.put(change.getKey(), change.getValue());
      each.remove();
    }
    underWay = batch;
    return batch;
  }

  /** Marks the batch in flight as written. */
  synchronized void done() {
    underWay = Map.of();
  }

  /**
   * Requeues the failed batch, except for ids that have a newer change.
   *
   * @return the number of changes dropped because the queue was full
   */
  synchronized int giveBack() {
    int dropped = 0;
    for (var change : underWay.entrySet()) {
      if (waiting.containsKey(change.getKey())) {
        continue;
      }
      if (waiting.size() >= capacity) {
        dropped++;
      } else {
        waiting.put(change.getKey(), change.getValue());
      }
    }
    underWay = Map.of();
    return dropped;
  }

  /** Cancels an id's queued change. A change in flight will not be retried. */
  synchronized void forget(String id) {
    waiting.remove(id);
    if (underWay.containsKey(id)) {
      // Copy the batch, because the writer is reading it.
      underWay = new LinkedHashMap<>(underWay);
      underWay.remove(id);
    }
  }

  /** Discards all changes and returns their number. */
  synchronized int clear() {
    int size = size();
    waiting.clear();
    underWay = Map.of();
    return size;
  }

  /** The pending change of an id, or null when there is none. */
  synchronized @Nullable RecordChange pending(String id) {
    RecordChange change = waiting.get(id);
    return change != null ? change : underWay.get(id);
  }

  /** Returns a copy of all pending changes. */
  synchronized Map<String, RecordChange> pending() {
    Map<String, RecordChange> all = new HashMap<>(underWay);
    all.putAll(waiting);
    return all;
  }

  /** Number of changes queued or in flight. */
  synchronized int size() {
    return waiting.size() + underWay.size();
  }
}
