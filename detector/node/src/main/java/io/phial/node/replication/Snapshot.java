package io.phial.node.replication;

import io.phial.core.placement.Slots;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/** All rows that a node had at one moment, page by page. Read one page at a time. */
/*
 * The history never changes, so it can be fetched later by name. The facts cannot: one that is
 * replaced meanwhile has a new name, and would be missing. So this holds on to all of them.
 * The states of services are too many for that. They come last, as they are by then.
 */
public final class Snapshot {
  private final ReplicatedStore replicatedStore;
  private final DiskState state;
  private final boolean isPartial;
  private final Iterator<Row> facts;
  private final Deque<SequenceRange> history = new ArrayDeque<>();

  private int nextSlot;

  private Snapshot(ReplicatedStore replicatedStore) {
    this.replicatedStore = replicatedStore;
    state = replicatedStore.state();
    // The clock is 0 while the history of some peer has never arrived in full.
    isPartial = replicatedStore.mayLackHistory() || replicatedStore.completeClock() == 0;
    facts = state.rows().iterator();
    state.held().stream()
        .filter(range -> range.lane() != ReplicationLane.FACTS)
        .forEach(history::add);
  }

  /** Takes a snapshot, after fetching the facts of all nodes that answer. */
  public static Future<Snapshot> of(ReplicatedStore replicatedStore) {
    return replicatedStore
        .refresh()
        .compose(fresh ->
            replicatedStore
                .loop()
                .call(() -> Future.succeededFuture(new Snapshot(replicatedStore))));
  }

  /** Returns the clocks, the facts and the names of all rows. */
  public DiskState state() {
    return state;
  }

  /** Returns whether other nodes may have had rows that this one lacked. */
  public boolean isPartial() {
    return isPartial;
  }

  /** Returns whether there is another page. */
  public synchronized boolean hasNext() {
    return nextSlot < Slots.COUNT;
  }

  /** Reads the next page. It is empty where the history was pruned. */
  public synchronized Future<List<Row>> next() {
    if (!facts.hasNext() && history.isEmpty()) {
      int[] slots = IntStream.range(nextSlot, Slots.COUNT).toArray();
      return replicatedStore.loop().call(() -> replicatedStore.onStates(slots)).map(this::rowsOf);
    } else if (!facts.hasNext()) {
      SequenceRange wanted = history.remove();
      return replicatedStore
          .loop()
          .call(() -> replicatedStore.onFetch(wanted))
          .map(page -> rowsOf(page, wanted));
    }
    List<Row> page = new ArrayList<>();
    long bytes = 0;
    while (facts.hasNext() && page.size() < RowBatch.ROWS_MAX && bytes < RowBatch.BYTES_MAX) {
      Row fact = facts.next();
      page.add(fact);
      bytes += fact.bytes();
    }
    return Future.succeededFuture(page);
  }

  private synchronized List<Row> rowsOf(RowBatch page, SequenceRange wanted) {
    if (!page.ranges().isEmpty()) {
      SequenceRangeSet.of(page.ranges()).lacking(wanted).forEach(history::push);
    }
    return page.rows().stream()
        .filter(Row::belongsInHistory)
        .map(row -> row.withState(0, ""))
        .toList();
  }

  private synchronized List<Row> rowsOf(ServiceStatePage page) {
    nextSlot += page.slots();
    return page.rows();
  }
}
