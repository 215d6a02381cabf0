package io.phial.node.cluster;

import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.query.Predicate;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.Transport;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * Filters records by slot or home on the member that stores them, so that only matches cross the
 * network. Unreadable records match, so that the requester can check and count them.
 */
final class RecordFilter implements Predicate<String, byte[]>, SerializableFactory.Identified {
  private final transient ClusterSeal seal;
  private BitSet slots = new BitSet();
  private Set<String> homes = Set.of();

  RecordFilter(ClusterSeal seal) {
    this.seal = seal;
  }

  RecordFilter(ClusterSeal seal, BitSet slots, Collection<String> homes) {
    this.seal = seal;
    this.slots = (BitSet) slots.clone();
    this.homes = Set.copyOf(homes);
  }

  @Override
  public boolean apply(Map.Entry<String, byte[]> entry) {
    if (slots.get(Slots.slotOf(entry.getKey()))) {
      return true;
    }
    if (homes.isEmpty()) {
      return false;
    }
    try {
      return isAtHome(seal.unpackRecord(entry.getKey(), entry.getValue()), homes);
    } catch (IllegalArgumentException e) {
      return true;
    }
  }

  boolean matches(ClientRecord record) {
    return slots.get(Slots.slotOf(record.spec().id())) || isAtHome(record, homes);
  }

  /** True for a client with a connection to one of these nodes. */
  static boolean isAtHome(ClientRecord record, Collection<String> homes) {
    return record.spec().transport() == Transport.TCP && homes.contains(record.home());
  }

  @Override
  public int getClassId() {
    return SerializableFactory.RECORD_FILTER;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeByteArray(slots.toByteArray());
    out.writeStringArray(homes.toArray(String[]::new));
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    slots = BitSet.valueOf(in.readByteArray());
    homes = Set.of(in.readStringArray());
  }
}
