package io.phial.node.cluster;

import com.hazelcast.nio.serialization.DataSerializableFactory;
import com.hazelcast.nio.serialization.IdentifiedDataSerializable;

/**
 * Creates the Phial objects that Hazelcast members exchange. Type ids avoid class names and Java
 * serialisation. Never change an id, and send a new one only once all members know it.
 */
final class SerializableFactory implements DataSerializableFactory {
  static final int FACTORY = 0x50484941;
  static final int VIEW_SWAP = 1;
  static final int MERGE_POLICY = 3;
  static final int VIEW_EPOCH = 5;

  /** An object that this factory creates. */
  interface Identified extends IdentifiedDataSerializable {
    @Override
    default int getFactoryId() {
      return FACTORY;
    }
  }

  @Override
  @SuppressWarnings("NullAway") // Hazelcast treats null as an unknown type
  public IdentifiedDataSerializable create(int typeId) {
    return switch (typeId) {
      case VIEW_SWAP -> new ViewCompareAndSet();
      case MERGE_POLICY -> new HigherVersionMergePolicy();
      case VIEW_EPOCH -> new ViewEpochReader();
      default -> throw new IllegalArgumentException("typeId must be 1, 3 or 5, was " + typeId);
    };
  }
}
