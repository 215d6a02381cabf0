package io.phial.node.cluster;

import com.hazelcast.core.ReadOnly;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the view's epoch (0 if none) on the member that stores it, transferring only 8 bytes. */
final class ViewEpochReader
    implements EntryProcessor<String, byte[], Long>, ReadOnly, SerializableFactory.Identified {
  @Override
  public Long process(Map.Entry<String, byte[]> entry) {
    byte[] current = entry.getValue();
    return current == null ? 0 : VersionedBytes.version(current);
  }

  @Override
  public @Nullable EntryProcessor<String, byte[], Long> getBackupProcessor() {
    return null;
  }

  @Override
  public int getClassId() {
    return SerializableFactory.VIEW_EPOCH;
  }

  @Override
  public void writeData(ObjectDataOutput out) {}

  @Override
  public void readData(ObjectDataInput in) {}
}
