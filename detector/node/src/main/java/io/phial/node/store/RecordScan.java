package io.phial.node.store;

import com.hazelcast.map.IMap;
import com.hazelcast.partition.PartitionService;
import com.hazelcast.query.Predicates;
import io.phial.core.registry.ClientRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/**
 * Scans the client records in parallel parts, filtering on the members that store them. After a
 * member is lost, each part waits a few hundred milliseconds for new partition owners; a sequential
 * scan took seconds. Blocks, so it runs only on the scan threads. Holds the matching records and
 * their bytes in memory.
 */
final class RecordScan {
  /** Queries per scan. Each covers an equal share of the partitions. */
  static final int PARTS = 9;

  private final IMap<String, byte[]> clients;
  private final PartitionService partitions;
  private final ClusterSeal seal;
  private final Executor executor;
  private List<String> partitionKeys = List.of();

  RecordScan(
      IMap<String, byte[]> clients,
      PartitionService partitions,
      ClusterSeal seal,
      Executor executor) {
    this.clients = clients;
    this.partitions = partitions;
    this.seal = seal;
    this.executor = executor;
  }

  /**
   * Returns the matching records with this node's unwritten changes. Applies those pending both
   * before and after the scan, because the scan may miss a change written in between.
   *
   * @param endNanos when the caller stops waiting; no part starts after that
   */
  List<ClientRecord> run(RecordFilter filter, RecordQueue queue, long endNanos) {
    Map<String, RecordChange> changes = queue.pending();
    Map<String, ClientRecord> found = scan(filter, endNanos);
    changes.putAll(queue.pending());
    changes.forEach(
        (id, change) ->
            found.compute(
                id, (same, stored) -> change.record().filter(filter::matches).orElse(null)));
    return new ArrayList<>(found.values());
  }

  private Set<Map.Entry<String, byte[]>> query(
      Set<String> share, RecordFilter filter, long endNanos) {
    if (System.nanoTime() - endNanos >= 0) {
      throw new CompletionException(new TimeoutException());
    }
    return share.isEmpty()
        ? Set.of()
        : clients.entrySet(Predicates.multiPartitionPredicate(share, filter));
  }

  private Map<String, ClientRecord> scan(RecordFilter filter, long endNanos) {
    List<String> keys = partitionKeys();
    List<CompletableFuture<Set<Map.Entry<String, byte[]>>>> parts = new ArrayList<>();
    for (int part = 0; part < PARTS; part++) {
      Set<String> share =
          Set.copyOf(keys.subList(part * keys.size() / PARTS, (part + 1) * keys.size() / PARTS));
      parts.add(CompletableFuture.supplyAsync(() -> query(share, filter, endNanos), executor));
    }
    Map<String, ClientRecord> found = new HashMap<>();
    for (CompletableFuture<Set<Map.Entry<String, byte[]>>> part : parts) {
      for (Map.Entry<String, byte[]> entry : part.join()) {
        seal.record(entry.getKey(), entry.getValue())
            .ifPresent(record -> found.put(entry.getKey(), record));
      }
    }
    return found;
  }

  /** Finds one key per partition by trial. A cluster's partitions never change. */
  private synchronized List<String> partitionKeys() {
    if (partitionKeys.isEmpty()) {
      int count = partitions.getPartitions().size();
      Map<Integer, String> keyOf = new TreeMap<>();
      for (int i = 0; keyOf.size() < count; i++) {
        String key = "p" + i;
        keyOf.putIfAbsent(partitions.getPartition(key).getPartitionId(), key);
      }
      partitionKeys = List.copyOf(keyOf.values());
    }
    return partitionKeys;
  }
}
