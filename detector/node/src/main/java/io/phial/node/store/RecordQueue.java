package io.phial.node.store;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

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

  /** The waiting changes that somebody awaits. They go first, and are never dropped. */
  private final Map<String, CompletableFuture<Void>> awaited = new LinkedHashMap<>();

  private final Map<String, CompletableFuture<Void>> awaitedUnderWay = new HashMap<>();

  RecordQueue(int capacity) {
    this.capacity = capacity;
  }

  /** Queues a change; returns how many others were dropped for it, 0 or 1. */
  synchronized int offer(String id, RecordChange change) {
    int dropped = 0;
    if (waiting.size() >= capacity && !waiting.containsKey(id)) {
      Optional<String> oldest =
          waiting.keySet().stream().filter(other -> !awaited.containsKey(other)).findFirst();
      oldest.ifPresent(waiting::remove);
      dropped = oldest.isPresent() ? 1 : 0;
    }
    waiting.put(id, change);
    return dropped;
  }

  /**
   * Completes when the id's latest change is written; never, if the queue is cleared first, or if
   * half of it is awaited already.
   */
  synchronized CompletableFuture<Void> whenWritten(String id) {
    if (!waiting.containsKey(id) && !underWay.containsKey(id)) {
      return CompletableFuture.completedFuture(null);
    }
    if (awaited.size() >= capacity / 2 + 1 && !awaited.containsKey(id)) {
      return new CompletableFuture<>();
    }
    return (waiting.containsKey(id) ? awaited : awaitedUnderWay)
        .computeIfAbsent(id, key -> new CompletableFuture<>());
  }

  /** Takes the awaited changes, then the oldest. Returns none while another batch is in flight. */
  synchronized Map<String, RecordChange> take(int max) {
    if (!underWay.isEmpty() || waiting.isEmpty()) {
      return Map.of();
    }
    Map<String, RecordChange> batch = new LinkedHashMap<>();
    for (String id :
        Stream.concat(awaited.keySet().stream(), waiting.keySet().stream())
            .distinct()
            .limit(max)
            .toList()) {
      batch.put(id, waiting.remove(id));
      Optional.ofNullable(awaited.remove(id))
          .ifPresent(written -> awaitedUnderWay.put(id, written));
    }
    underWay = batch;
    return batch;
  }

  /** Marks the batch in flight as written. */
  void done() {
    List<CompletableFuture<Void>> written;
    synchronized (this) {
      underWay = Map.of();
      written = List.copyOf(awaitedUnderWay.values());
      awaitedUnderWay.clear();
    }
    written.forEach(each -> each.complete(null));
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
      if (waiting.size() >= capacity && !awaitedUnderWay.containsKey(change.getKey())) {
        dropped++;
      } else {
        waiting.put(change.getKey(), change.getValue());
      }
    }
    awaitedUnderWay.forEach(
        (id, earlier) -> {
          // A later change of the id includes this one.
          CompletableFuture<Void> later = awaited.putIfAbsent(id, earlier);
          if (later != null) {
            var unused = later.thenRun(() -> earlier.complete(null));
          }
        });
    awaitedUnderWay.clear();
    underWay = Map.of();
    return dropped;
  }

  /** Discards all changes and returns their number. */
  synchronized int clear() {
    int size = size();
    waiting.clear();
    awaited.clear();
    awaitedUnderWay.clear();
    underWay = Map.of();
    return size;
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
