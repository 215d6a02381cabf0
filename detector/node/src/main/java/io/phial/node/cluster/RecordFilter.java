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
 * Filters records by slot or home on the member that stores them, so that few others cross the
 * network. It reads only the key and the {@linkplain #version version}, because decrypting every
 * record for every takeover is slow. The requester then checks the result with {@link #matches}.
 */
final class RecordFilter implements Predicate<String, byte[]>, SerializableFactory.Identified {
  private static final int HOME_HASH_MAX = 0xFF;

  private BitSet slots = new BitSet();
  private Set<String> homes = Set.of();

  RecordFilter() {}

  RecordFilter(BitSet slots, Collection<String> homes) {
    this.slots = (BitSet) slots.clone();
    this.homes = Set.copyOf(homes);
  }

  /**
   * Returns the version under which a record is stored: the time when its client was last seen,
   * followed by one byte. That byte is a hash of the home if the client has a connection, else 0.
   */
  static long version(ClientRecord record) {
    int hash = record.spec().transport() == Transport.TCP ? hash(record.home()) : 0;
    return record.lastSeenEpochMillis() << Byte.SIZE | hash;
  }

  private static int hash(String home) {
    return 1 + Math.floorMod(home.hashCode(), HOME_HASH_MAX);
  }

  @Override
  public boolean apply(Map.Entry<String, byte[]> entry) {
    if (slots.get(Slots.slotOf(entry.getKey()))) {
      return true;
    }
    for (String home : homes) {
      if (hash(home) == (VersionedBytes.version(entry.getValue()) & HOME_HASH_MAX)) {
        return true;
      }
    }
    return false;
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
