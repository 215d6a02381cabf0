package io.phial.node.cluster;

import com.hazelcast.map.EntryProcessor;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares the epoch and sets the view on the member that stores it. Backups accept any higher
 * epoch, so a lagging backup catches up.
 */
final class ViewCompareAndSet
    implements EntryProcessor<String, byte[], Boolean>, SerializableFactory.Identified {
  private static final long ON_BACKUP = -1;

  private long expectedEpoch;
  private byte[] next = new byte[0];

  ViewCompareAndSet() {}

  ViewCompareAndSet(long expectedEpoch, byte[] next) {
    this.expectedEpoch = expectedEpoch;
    this.next = next;
  }

  @Override
  public Boolean process(Map.Entry<String, byte[]> entry) {
    byte[] current = entry.getValue();
    long epoch = current == null ? 0 : VersionedBytes.version(current);
    boolean swap =
        expectedEpoch == ON_BACKUP ? epoch < VersionedBytes.version(next) : epoch == expectedEpoch;
    if (swap) {
      entry.setValue(next);
    }
    return swap;
  }

  @Override
  public @Nullable EntryProcessor<String, byte[], Boolean> getBackupProcessor() {
    return new ViewCompareAndSet(ON_BACKUP, next);
  }

  @Override
  public int getClassId() {
    return SerializableFactory.VIEW_SWAP;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeLong(expectedEpoch);
    out.writeByteArray(next);
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    expectedEpoch = in.readLong();
    next = in.readByteArray();
  }
}
