package io.phial.node.store;

import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import io.phial.core.placement.Slots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored records of every {@value #COUNT}th slot, as one value of the map. An entry for each
 * client would cost four times the size of its record. Immutable once it is read.
 *
 * <p>It is a list of encrypted {@link RecordChunk}s, of which a later one overrides an earlier one.
 * A write only appends, so it costs the same however many clients there are. When the appended
 * chunks have grown large, all are merged into one.
 */
final class RecordGroup implements SerializableFactory.Identified {
  static final int COUNT = 128;
  static final RecordGroup EMPTY = new RecordGroup();

  /** The appended chunks may add one part in this many to the first. */
  private static final int APPENDED_PARTS = 4;

  /** Bounds the cost of an append, which copies the list. */
  private static final int CHUNKS_MAX = 512;

  private List<byte[]> chunks = List.of();

  RecordGroup() {}

  RecordGroup(List<byte[]> chunks) {
    this.chunks = List.copyOf(chunks);
  }

  static String keyOf(int slot) {
    return Integer.toString(slot % COUNT);
  }

  static String keyOf(String id) {
    return keyOf(Slots.slotOf(id));
  }

  List<byte[]> chunks() {
    return chunks;
  }

  RecordGroup with(byte[] chunk) {
    List<byte[]> all = new ArrayList<>(chunks);
    all.add(chunk);
    return new RecordGroup(all);
  }

  boolean isFull() {
    return chunks.size() > CHUNKS_MAX;
  }

  /** Returns whether its chunks should be merged. */
  boolean isLoose() {
    long appendedBytes = chunks.stream().skip(1).mapToLong(chunk -> chunk.length).sum();
    return isFull() || (appendedBytes > 0 && appendedBytes * APPENDED_PARTS > chunks.get(0).length);
  }

  @Override
  public int getClassId() {
    return SerializableFactory.RECORD_GROUP;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeInt(chunks.size());
    for (byte[] chunk : chunks) {
      out.writeByteArray(chunk);
    }
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    List<byte[]> all = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      all.add(in.readByteArray());
    }
    chunks = List.copyOf(all);
  }
}
