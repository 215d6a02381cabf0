package io.phial.chaos.sim;

import io.phial.core.alert.AlertCopy.Stamped;
import io.phial.core.registry.ClientRecord;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One node's data directory, as {@code WarmRestart} uses it. A write is never lost or torn. */
final class SimDisk {
  @Nullable Stamped alerts;

  private final Map<String, ClientRecord> records = new TreeMap<>();
  private final Set<String> journal = new HashSet<>();

  /** The store that the node used at its last snapshot. */
  private SimStore.@Nullable Shared era;

  /** Saves a statement or the change of a job at once, and from then on each change of that id. */
  void onChange(ClientRecord record, boolean isUrgent) {
    String id = record.spec().id();
    if (isUrgent || journal.contains(id)) {
      journal.add(id);
      records.put(id, record);
    }
  }

  /** Replaces all records. */
  void snapshot(SimStore.Shared store, Collection<ClientRecord> all) {
    era = store;
    records.clear();
    journal.clear();
    all.forEach(record -> records.put(record.spec().id(), record));
  }

  /** Returns the records to restore: none if the store has outlived the node's last snapshot. */
  List<ClientRecord> recordsFor(SimStore.Shared store) {
    return store.equals(era) ? List.of() : List.copyOf(records.values());
  }
}
