package io.phial.core.replication;

import java.util.List;

/**
 * What a disk gives a {@link Replica} at its start, or what one transaction adds to it.
 *
 * @param clock see {@link Replica#clock}
 * @param runningMillis see {@link Replica#runningMillis}
 * @param deleted facts to delete, unless a newer row has replaced them
 * @param rows facts replace those of the same name. At a start, there are only facts.
 * @param held all ranges of some streams; they replace the earlier ranges of those streams
 * @param expired likewise, for {@link Replica#expired}
 * @param discarded rows whose states of services must go, before any others are added
 */
public record DiskState(
    long clock,
    long runningMillis,
    List<Row> deleted,
    List<Row> rows,
    List<SequenceRange> held,
    List<SequenceRange> expired,
    List<SequenceRange> discarded) {
  /** The state of a new disk. */
  public static final DiskState EMPTY =
      new DiskState(0, 0, List.of(), List.of(), List.of(), List.of());

  /** Creates a state that discards nothing. */
  public DiskState(
      long clock,
      long runningMillis,
      List<Row> deleted,
      List<Row> rows,
      List<SequenceRange> held,
      List<SequenceRange> expired) {
    this(clock, runningMillis, deleted, rows, held, expired, List.of());
  }
}
