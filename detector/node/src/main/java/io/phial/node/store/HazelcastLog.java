package io.phial.node.store;

import com.hazelcast.cluster.Member;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.partition.PartitionService;
import com.hazelcast.ringbuffer.OverflowPolicy;
import com.hazelcast.ringbuffer.ReadResultSet;
import com.hazelcast.ringbuffer.Ringbuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The event log and its marks for one Hazelcast session. The log is a ring buffer with two backups
 * that overwrites its oldest entries.
 */
final class HazelcastLog {
  private final Ringbuffer<byte[]> ring;
  private final IMap<String, byte[]> marks;
  private final PartitionService partitions;
  private final ClusterSeal seal;

  HazelcastLog(HazelcastInstance hazelcast, ClusterSeal seal) {
    this.seal = seal;
    this.partitions = hazelcast.getPartitionService();
    this.ring = hazelcast.getRingbuffer(HazelcastSettings.EVENTS_RING);
    this.marks = hazelcast.getMap(HazelcastSettings.MARKS_MAP);
  }

  Ringbuffer<byte[]> ring() {
    return ring;
  }

  IMap<String, byte[]> marks() {
    return marks;
  }

  /** Whether this member holds the log's primary copy. Never blocks. */
  boolean isKeptHere() {
    Member owner = partitions.getPartition(ring.getName()).getOwner();
    return owner != null && owner.localMember();
  }

  CompletionStage<Long> append(List<byte[]> entries) {
    // The extra stage is needed: when composed directly, Hazelcast's future yields the raw packet
    // of a remote reply instead of its value.
    List<byte[]> packed =
        entries.stream()
            .map(entry -> seal.pack(HazelcastSettings.EVENTS_RING, "", 0, entry))
            .toList();
    return ring.addAllAsync(packed, OverflowPolicy.OVERWRITE).thenApply(end -> end);
  }

  /**
   * Reads the available entries. Blocks on Hazelcast, so it runs on a dedicated thread. A read with
   * a minimum count of 0 would be simpler, but misses a single last entry.
   */
  CompletionStage<LogPage> read(long from, int max) {
    long head = ring.headSequence();
    long end = ring.tailSequence() + 1;
    long first = Math.max(head, Math.min(from, end));
    if (first >= end) {
      return CompletableFuture.completedFuture(new LogPage(end, List.of(), end));
    }
    // A reply takes 8 bytes per requested entry, even for entries that do not exist.
    int count = (int) Math.min(max, end - first);
    return ring.readManyAsync(first, 1, count, null).thenApply(read -> page(read, first, end));
  }

  private LogPage page(ReadResultSet<byte[]> read, long first, long end) {
    List<byte[]> entries = new ArrayList<>(read.size());
    // An entry that cannot be decrypted becomes an empty one, which preserves positions.
    read.forEach(
        packed ->
            entries.add(seal.open(HazelcastSettings.EVENTS_RING, "", packed).orElse(new byte[0])));
    // The oldest entries may have been overwritten since the head was read.
    long begun = read.size() > 0 ? read.getSequence(0) : first;
    return new LogPage(begun, entries, Math.max(end, begun + read.size()));
  }

  CompletionStage<Optional<byte[]>> mark(String name) {
    return marks
        .getAsync(name)
        .thenApply(
            bytes ->
                Optional.ofNullable(bytes)
                    .flatMap(packed -> seal.open(HazelcastSettings.MARKS_MAP, name, packed)));
  }

  CompletionStage<Boolean> swapMark(String name, long version, byte[] mark) {
    byte[] packed = seal.pack(HazelcastSettings.MARKS_MAP, name, version, mark);
    return marks.submitToKey(name, new ViewCompareAndSet(version - 1, packed));
  }

  CompletionStage<Void> mark(String name, long version, byte[] mark) {
    return marks.setAsync(name, seal.pack(HazelcastSettings.MARKS_MAP, name, version, mark));
  }
}
