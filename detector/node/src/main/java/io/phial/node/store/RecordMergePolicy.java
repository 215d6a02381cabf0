package io.phial.node.store;

import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.spi.merge.MergingEntry;
import com.hazelcast.spi.merge.SplitBrainMergePolicy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Merges the two sides' records after a partition, client by client. Public because Hazelcast
 * instantiates it by name.
 */
public final class RecordMergePolicy extends SealedOperation
    implements SplitBrainMergePolicy<Object, MergingEntry<String, Object>, Object> {
  /** For Hazelcast. */
  public RecordMergePolicy() {}

  @Override
  public @Nullable Object merge(
      @Nullable MergingEntry<String, Object> merging,
      @Nullable MergingEntry<String, Object> existing) {
    if (merging == null || existing == null) {
      return merging != null
          ? merging.getRawValue()
          : existing == null ? null : existing.getRawValue();
    }
    RecordChunk both = open(existing);
    both.merge(open(merging));
    return new RecordGroup(List.of(seal().pack(existing.getKey(), both)));
  }

  private RecordChunk open(MergingEntry<String, Object> entry) {
    return seal()
        .open(entry.getKey(), (RecordGroup) entry.getDeserializedValue(), any -> true)
        .expire(clusterMillis());
  }

  @Override
  public int getClassId() {
    return SerializableFactory.RECORD_MERGE;
  }

  @Override
  public void writeData(ObjectDataOutput out) {
    // It has no state.
  }

  @Override
  public void readData(ObjectDataInput in) {
    // It has no state.
  }
}
