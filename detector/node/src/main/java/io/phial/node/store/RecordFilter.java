package io.phial.node.store;

import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.query.Predicate;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import java.io.IOException;
import java.util.BitSet;
import java.util.Map;

/** Filters records by slot on the member that stores them. It reads only the key. */
final class RecordFilter implements Predicate<String, byte[]>, SerializableFactory.Identified {
  private BitSet slots = new BitSet();

  RecordFilter() {}

  RecordFilter(BitSet slots) {
    this.slots = (BitSet) slots.clone();
  }

  @Override
  public boolean apply(Map.Entry<String, byte[]> entry) {
    return slots.get(Slots.slotOf(entry.getKey()));
  }

  boolean matches(ClientRecord record) {
    return slots.get(Slots.slotOf(record.spec().id()));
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
