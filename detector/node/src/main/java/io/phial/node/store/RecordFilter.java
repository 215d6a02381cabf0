package io.phial.node.store;

import com.hazelcast.core.ReadOnly;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import io.phial.core.placement.Slots;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Returns a group's records in some slots. It runs on the member that stores them. */
final class RecordFilter extends SealedOperation
    implements EntryProcessor<String, RecordGroup, RecordGroup>, ReadOnly {
  private BitSet slots = new BitSet();

  RecordFilter() {}

  RecordFilter(BitSet slots) {
    this.slots = (BitSet) slots.clone();
  }

  @Override
  public RecordGroup process(Map.Entry<String, RecordGroup> entry) {
    if (entry.getValue() == null) {
      return RecordGroup.EMPTY;
    }
    RecordChunk wanted = seal().open(entry.getKey(), entry.getValue(), this::matches);
    // The caller may have a key that this member lacks.
    return wanted.isWhole
        ? new RecordGroup(List.of(seal().pack(entry.getKey(), wanted)))
        : entry.getValue();
  }

  boolean matches(String id) {
    return slots.get(Slots.slotOf(id));
  }

  @Override
  public @Nullable EntryProcessor<String, RecordGroup, RecordGroup> getBackupProcessor() {
    return null;
  }

  @Override
  public int getClassId() {
    return SerializableFactory.RECORD_FILTER;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeByteArray(slots.toByteArray());
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    slots = BitSet.valueOf(in.readByteArray());
  }
}
