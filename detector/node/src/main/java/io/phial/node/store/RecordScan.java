package io.phial.node.store;

import com.hazelcast.cluster.Cluster;
import com.hazelcast.map.IMap;
import io.phial.core.saved.ClientRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Reads the records of some slots. It asks for all their groups at once, because after a member is
 * lost each may wait a few hundred milliseconds for its new partition owner. Blocks, so it runs
 * only on the scan threads.
 */
record RecordScan(IMap<String, RecordGroup> clients, Cluster cluster, ClusterSeal seal) {
  private record Part(String key, CompletableFuture<RecordGroup> records) {}

  /**
   * Returns the matching records with this node's unwritten changes. Applies those pending both
   * before and after the scan, because the scan may miss a change written in between.
   *
   * @param endNanos when the caller stops waiting
   */
  List<ClientRecord> run(BitSet slots, RecordQueue queue, long endNanos) {
    Map<String, RecordChange> changes = queue.pending();
    List<ClientRecord> found = scan(slots, endNanos);
    changes.putAll(queue.pending());
    found.removeIf(record -> changes.containsKey(record.spec().id()));
    RecordFilter filter = new RecordFilter(slots);
    changes.forEach(
        (id, change) -> change.record().filter(any -> filter.matches(id)).ifPresent(found::add));
    return found;
  }

  private List<ClientRecord> scan(BitSet slots, long endNanos) {
    ArrayDeque<Part> parts = new ArrayDeque<>();
    for (String key : slots.stream().mapToObj(RecordGroup::keyOf).distinct().toList()) {
      parts.add(
          new Part(key, clients.submitToKey(key, new RecordFilter(slots)).toCompletableFuture()));
    }
    RecordFilter filter = new RecordFilter(slots);
    List<ClientRecord> found = new ArrayList<>();
    for (Part part = parts.poll(); part != null; part = parts.poll()) {
      RecordChunk chunk = seal.open(part.key, await(part.records, endNanos), filter::matches);
      found.addAll(seal.records(chunk.expire(cluster.getClusterTime())));
    }
    return found;
  }

  private static RecordGroup await(CompletableFuture<RecordGroup> answer, long endNanos) {
    try {
      return answer.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new CompletionException(e.getCause());
    } catch (TimeoutException e) {
      throw new CompletionException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }
}
