package io.phial.node.store;

import io.phial.core.saved.ClientRecord;
import java.util.Optional;

/**
 * A pending change to a client's stored record.
 *
 * @param record the new record; empty when it is to be removed
 * @param isRetired whether the record expires after the retention period
 */
record RecordChange(Optional<ClientRecord> record, boolean isRetired) {
  static final RecordChange REMOVE = new RecordChange(Optional.empty(), false);

  static RecordChange put(ClientRecord record) {
    return new RecordChange(Optional.of(record), false);
  }

  static RecordChange retire(ClientRecord record) {
    return new RecordChange(Optional.of(record), true);
  }
}
