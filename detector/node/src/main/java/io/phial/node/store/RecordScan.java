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
import java.util.function.BooleanSupplier;

/**
 * Scans the client records in parallel parts, filtering on the members that store them. After a
 * member is lost, each part waits a few hundred milliseconds for new partition owners; a sequential
 * scan took seconds. Blocks, so it runs only on the scan threads. Holds the matching records and
 * their bytes in memory.
 */
final class RecordScan {
  /** Queries per scan. Each covers an equal share of the partitions (usually 271). */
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
   * The matching records by id.
   *
   * @param abandoned checked before each part; true if the result is no longer needed
   */
  Map<String, ClientRecord> run(RecordFilter filter, BooleanSupplier abandoned) {
    List<String> keys = partitionKeys();
    List<CompletableFuture<Set<Map.Entry<String, byte[]>>>> parts = new ArrayList<>();
    for (int part = 0; part < PARTS; part++) {
      Set<String> share =
          Set.copyOf(keys.subList(part * keys.size() / PARTS, (part + 1) * keys.size() / PARTS));
      parts.add(
          CompletableFuture.supplyAsync(
              () ->
                  share.isEmpty() || abandoned.getAsBoolean()
                      ? Set.of()
                      : clients.entrySet(Predicates.multiPartitionPredicate(share, filter)),
              executor));
    }
    Map<String, ClientRecord> found = new HashMap<>();
    try {
      for (CompletableFuture<Set<Map.Entry<String, byte[]>>> part : parts) {
        for (Map.Entry<String, byte[]> entry : part.join()) {
          seal.record(entry.getKey(), entry.getValue())
              .ifPresent(record -> found.put(entry.getKey(), record));
        }
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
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
