package io.phial.node.store;

import com.hazelcast.map.EntryProcessor;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;

/**
 * Replaces a value and its backups with a re-encrypted copy, unless the value changed since it was
 * read.
 */
final class ResealEntryProcessor
    implements EntryProcessor<String, byte[], Boolean>, SerializableFactory.Identified {
  private byte[] before = new byte[0];
  private byte[] after = new byte[0];

  ResealEntryProcessor() {}

  ResealEntryProcessor(byte[] before, byte[] after) {
    this.before = before;
    this.after = after;
  }

  @Override
  public Boolean process(Map.Entry<String, byte[]> entry) {
    boolean same = Arrays.equals(entry.getValue(), before);
    if (same) {
      entry.setValue(after);
    }
    return same;
  }

  @Override
  public int getClassId() {
    return SerializableFactory.VALUE_SWAP;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeByteArray(before);
    out.writeByteArray(after);
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    before = in.readByteArray();
    after = in.readByteArray();
  }
}
