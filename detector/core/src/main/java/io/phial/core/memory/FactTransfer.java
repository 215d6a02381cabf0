package io.phial.core.memory;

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
  private final List<Span> expired;

  /** What the peer has had, if the replica must sweep, and else nothing. */
  private final SpanSet toSweep;

  private final Deque<Span> wanted = new ArrayDeque<>();
  private final List<Batch> pages = new ArrayList<>();
  private final SpanSet fetched = new SpanSet();
  private final SpanSet found = new SpanSet();
  private int rounds = 1;
  private boolean hasGaps;

  /** Takes the peer's {@link Replica#held} and {@link Replica#expired}. */
  public FactTransfer(Replica replica, List<Span> held, List<Span> expired) {
    this.replica = replica;
    this.expired = expired;
    boolean mustSweep = replica.mustSweep(expired);
    toSweep = SpanSet.of(mustSweep ? factsOf(held) : List.of());
    wanted.addAll(mustSweep ? factsOf(held) : replica.lacking(factsOf(held)));
  }

  private static List<Span> factsOf(List<Span> spans) {
    return spans.stream().filter(span -> span.lane() == Lane.FACTS).toList();
  }

  /** Returns whether the rest may be more rows than fit on a page. */
  public boolean isLarge() {
    return wanted.stream().mapToLong(span -> span.last() - span.first() + 1).sum() > Batch.ROWS_MAX;
  }

  /** Returns the span to fetch next, or null at the end of a round. */
  public @Nullable Span next() {
    return wanted.peek();
  }

  /** Takes the first page of {@link #next}. */
  public void onPage(Batch page) {
    SpanSet.of(page.spans()).lacking(wanted.remove()).forEach(wanted::push);
    pages.add(page);
    page.spans().forEach(fetched::add);
    page.rows().forEach(row -> found.add(Span.of(row)));
    hasGaps |= !found.lacking(page.spans()).isEmpty();
  }

  /** Returns, at the end of a round, whether {@link #onHeld} must begin another. */
  public boolean needsRound() {
    return hasGaps && rounds < ROUNDS_MAX;
  }

  /** Begins another round with what the peer holds now. */
  public void onHeld(List<Span> held) {
    rounds++;
    hasGaps = false;
    wanted.addAll(fetched.lacking(replica.lacking(factsOf(held))));
  }

  /** Returns the names of the rows that the pages stand for. */
  public List<Span> spans() {
    return fetched.spans();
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
