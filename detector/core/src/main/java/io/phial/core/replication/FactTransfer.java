package io.phial.core.replication;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the facts that a replica lacks of one peer's, and gives it either all of them or none.
 * Not thread-safe.
 */
/*
 * A page leaves out the rows that were replaced, and a replica never fetches those again. So it must
 * get their replacements in the same step. Otherwise a peer that failed after the first page would
 * leave it without the fact for good, although other nodes have it. A replacement may even be newer
 * than the peer's list, so after a page with gaps the peer is asked for its list again.
 */
public final class FactTransfer {
  /** A fact that changes faster than a round takes must not hold up all others. */
  private static final int ROUNDS_MAX = 5;

  private final Replica replica;
  private final List<SequenceRange> expired;

  /** What the peer has had, if the replica must sweep, and else nothing. */
  private final SequenceRangeSet toSweep;

  private final Deque<SequenceRange> wanted = new ArrayDeque<>();
  private final List<RowBatch> pages = new ArrayList<>();
  private final SequenceRangeSet fetched = new SequenceRangeSet();
  private final SequenceRangeSet found = new SequenceRangeSet();
  private int rounds = 1;
  private boolean hasGaps;

  /** Takes the peer's {@link Replica#held} and {@link Replica#expired}. */
  public FactTransfer(Replica replica, List<SequenceRange> held, List<SequenceRange> expired) {
    this.replica = replica;
    this.expired = expired;
    boolean mustSweep = replica.mustSweep(expired);
    toSweep = SequenceRangeSet.of(mustSweep ? factsOf(held) : List.of());
    wanted.addAll(mustSweep ? factsOf(held) : replica.lacking(factsOf(held)));
  }

  private static List<SequenceRange> factsOf(List<SequenceRange> ranges) {
    return ranges.stream().filter(range -> range.lane() == ReplicationLane.FACTS).toList();
  }

  /** Returns whether the rest may be more rows than fit on a page. */
  public boolean isLarge() {
    return wanted.stream().mapToLong(range -> range.last() - range.first() + 1).sum()
        > RowBatch.ROWS_MAX;
  }

  /** Returns the range to fetch next, or null at the end of a round. */
  public @Nullable SequenceRange next() {
    return wanted.peek();
  }

  /** Takes the first page of {@link #next}. */
  public void onPage(RowBatch page) {
    SequenceRangeSet.of(page.ranges()).lacking(wanted.remove()).forEach(wanted::push);
    pages.add(page);
    page.ranges().forEach(fetched::add);
    page.rows().forEach(row -> found.add(SequenceRange.of(row)));
    hasGaps |= !found.lacking(page.ranges()).isEmpty();
  }

  /** Returns, at the end of a round, whether {@link #onHeld} must begin another. */
  public boolean needsRound() {
    return hasGaps && rounds < ROUNDS_MAX;
  }

  /** Begins another round with what the peer holds now. */
  public void onHeld(List<SequenceRange> held) {
    rounds++;
    hasGaps = false;
    wanted.addAll(fetched.lacking(replica.lacking(factsOf(held))));
  }

  /** Returns the names of the rows that the pages stand for. */
  public List<SequenceRange> ranges() {
    return fetched.ranges();
  }

  /** Gives the replica all pages, and returns the facts that have changed or are gone. */
  public List<Row> commit(long nowNanos) {
    // No reader may see the replica in between.
    synchronized (replica) {
      // Old rows go first, or one could beat a new fact of the same name and then go too.
      List<Row> changed = new ArrayList<>();
      if (!toSweep.isEmpty()) {
        changed.addAll(replica.sweep(toSweep, found));
      }
      replica.adoptExpired(expired);
      pages.forEach(page -> changed.addAll(replica.receive(page, nowNanos)));
      return changed;
    }
  }
}
