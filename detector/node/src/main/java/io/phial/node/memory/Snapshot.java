package io.phial.node.memory;

import io.phial.core.memory.Batch;
import io.phial.core.memory.DiskState;
import io.phial.core.memory.Lane;
import io.phial.core.memory.Row;
import io.phial.core.memory.Span;
import io.phial.core.memory.SpanSet;
import io.phial.core.placement.Slots;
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
  private final Memory memory;
  private final DiskState state;
  private final boolean isPartial;
  private final Iterator<Row> facts;
  private final Deque<Span> history = new ArrayDeque<>();

  private int nextSlot;

  private Snapshot(Memory memory) {
    this.memory = memory;
    state = memory.state();
    // The clock is 0 while the history of some peer has never arrived in full.
    isPartial =
        !memory.nodes().isCaughtUp() || !memory.hasMajority() || memory.completeClock() == 0;
    facts = state.rows().iterator();
    state.held().stream().filter(span -> span.lane() != Lane.FACTS).forEach(history::add);
  }

  /** Takes a snapshot, after fetching the facts of all nodes that answer. */
  public static Future<Snapshot> of(Memory memory) {
    return memory
        .refresh()
        .compose(fresh -> memory.loop().call(() -> Future.succeededFuture(new Snapshot(memory))));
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
      return memory.loop().call(() -> memory.onStates(slots)).map(this::rowsOf);
    } else if (!facts.hasNext()) {
      Span wanted = history.remove();
      return memory.loop().call(() -> memory.onFetch(wanted)).map(page -> rowsOf(page, wanted));
    }
    List<Row> page = new ArrayList<>();
    long bytes = 0;
    while (facts.hasNext() && page.size() < Batch.ROWS_MAX && bytes < Batch.BYTES_MAX) {
      Row fact = facts.next();
      page.add(fact);
      bytes += fact.bytes();
    }
    return Future.succeededFuture(page);
  }

  private synchronized List<Row> rowsOf(Batch page, Span wanted) {
    if (!page.spans().isEmpty()) {
      SpanSet.of(page.spans()).lacking(wanted).forEach(history::push);
    }
    return page.rows().stream()
        .filter(Row::belongsInHistory)
        .map(row -> row.withState(0, ""))
        .toList();
  }

  private synchronized List<Row> rowsOf(StatePage page) {
    nextSlot += page.slots();
    return page.rows();
  }
}
