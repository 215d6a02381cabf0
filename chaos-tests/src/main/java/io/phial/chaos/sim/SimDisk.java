package io.phial.chaos.sim;

import io.phial.core.alert.AlertCopy.Stamped;
import io.phial.core.registry.ClientRecord;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One node's data directory, as {@code WarmRestart} uses it. A write takes no time, and never
 * fails.
 */
final class SimDisk {
  @Nullable Stamped alerts;

  private final Map<String, ClientRecord> records = new TreeMap<>();

  /** The store that the node used at its last checkpoint. */
  private SimStore.@Nullable Shared era;

  void put(ClientRecord record) {
    records.put(record.spec().id(), record);
  }

  /** Replaces all records. */
  void snapshot(SimStore.Shared store, Collection<ClientRecord> all) {
    era = store;
    records.clear();
    all.forEach(record -> records.put(record.spec().id(), record));
  }

  /** Returns the records to restore: none if the store has outlived the node's last checkpoint. */
  List<ClientRecord> recordsFor(SimStore.Shared store) {
    return store.equals(era) ? List.of() : List.copyOf(records.values());
  }
}
