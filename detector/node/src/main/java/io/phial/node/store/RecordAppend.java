package io.phial.node.store;

import com.hazelcast.map.EntryProcessor;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Appends a chunk to a group, and merges its chunks if they are many or have an old key. */
final class RecordAppend extends SealedOperation
    implements EntryProcessor<String, RecordGroup, Boolean> {
  private enum Mode {
    WRITE,
    /** A backup does as its primary did. With its own keys, it might keep an old one in use. */
    APPEND_TO_BACKUP,
    REPLACE_BACKUP
  }

  private Mode mode = Mode.WRITE;
  private byte[] chunk = new byte[0];

  /** The result of a merge. Hazelcast asks for the backup's processor after it has run this one. */
  private byte[] merged = new byte[0];

  RecordAppend() {}

  RecordAppend(byte[] chunk) {
    this(Mode.WRITE, chunk);
  }

  private RecordAppend(Mode mode, byte[] chunk) {
    this.mode = mode;
    this.chunk = chunk;
  }

  @Override
  public Boolean process(Map.Entry<String, RecordGroup> entry) {
    RecordGroup before = mode == Mode.REPLACE_BACKUP ? null : entry.getValue();
    RecordGroup group = Objects.requireNonNullElse(before, RecordGroup.EMPTY).with(chunk);
    merged = new byte[0];
    if (mode == Mode.WRITE && (group.isLoose() || !seal().isCurrent(group))) {
      RecordChunk all = seal().open(entry.getKey(), group, any -> true);
      // The keys of this member may be the wrong ones, so it drops nothing while there is room.
      if (all.isWhole || group.isFull()) {
        merged = seal().pack(entry.getKey(), all.expire(clusterMillis()));
        group = new RecordGroup(List.of(merged));
      }
    }
    entry.setValue(group);
    return true;
  }

  @Override
  public EntryProcessor<String, RecordGroup, Boolean> getBackupProcessor() {
    return merged.length == 0
        ? new RecordAppend(Mode.APPEND_TO_BACKUP, chunk)
        : new RecordAppend(Mode.REPLACE_BACKUP, merged);
  }

  @Override
  public int getClassId() {
    return SerializableFactory.RECORD_APPEND;
  }

  @Override
  public void writeData(ObjectDataOutput out) throws IOException {
    out.writeString(mode.name());
    out.writeByteArray(chunk);
  }

  @Override
  public void readData(ObjectDataInput in) throws IOException {
    mode = Mode.valueOf(in.readString());
    chunk = in.readByteArray();
  }
}
