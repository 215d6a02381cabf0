package io.phial.node.replication;

import io.phial.core.replication.DiskState;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.vertx.core.Future;
import java.util.List;

/**
 * Where a {@link ReplicatedStore} saves its rows. Results complete on its loop, or never on a bad
 * disk.
 */
public interface Disk {
  /** Reads the facts, and the names of all rows. */
  Future<DiskState> load();

  /** Runs one transaction, and completes when it would survive a power cut. */
  Future<Void> write(DiskState changes);

  /**
   * Reads the history and the states in a sequence range, in order. It may stop after {@link
   * RowBatch#ROWS_MAX} + 1 rows.
   */
  Future<List<Row>> read(SequenceRange range);

  /** Reads the verdicts that were written last, in any order. */
  Future<List<Row>> latestVerdicts(int countMax);

  /** Reads the first page of the states in some slots, which are in ascending order. */
  Future<ServiceStatePage> states(int[] slots);

  /**
   * Returns each stream up to its last removal of a service that was born before a running time.
   */
  Future<List<SequenceRange>> removedServices(long bornBeforeMillis);
}
