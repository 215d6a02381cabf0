package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Verdict;
import io.phial.core.FairShares;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import io.phial.core.registry.Shard;
import io.phial.core.wire.ClientIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The last published verdicts of one shard's clients, oldest first. They are kept apart from the
 * fixed-size rows, so that a large healthy fleet needs no memory for them. Shard thread only.
 *
 * <p>A full table evicts and counts the history that has been unchanged for longest, of the tenant
 * with the most bytes.
 */
public final class VerdictHistories {
  /** A history of nothing but a registration is kept only while the table is smaller than this. */
  static final int REGISTRATIONS_MAX = 2048;

  /** The tables of all shards together may use the heap's size divided by this. */
  static final int HEAP_DIVISOR = 32;

  private static final long RECENT_MILLIS = 3_600_000;
  private static final int SWEPT_AT_ONCE = 512;

  // Heap use apart from the text.
  private static final int CLIENT_BYTES = 240;
  private static final int ENTRY_BYTES = 80;

  private final Map<String, List<PastVerdict>> histories = new HashMap<>();
  private final FairShares<String> bytes = new FairShares<>();
  private final ArrayDeque<String> toSweep = new ArrayDeque<>();
  private final long bytesMax;
  private final Counter forgotten;

  VerdictHistories(long bytesMax, MeterRegistry meters) {
    this.bytesMax = bytesMax;
    this.forgotten = meters.counter("phial.histories.forgotten");
  }

  /** Returns a client's last verdicts, oldest first. */
  public List<PastVerdict> of(String id) {
    return histories.getOrDefault(id, List.of());
  }

  /** Returns only what a takeover needs: the last verdict and its evidence. Counts the loss. */
  List<PastVerdict> shortened(String id) {
    if (of(id).isEmpty()) {
      return List.of();
    }
    forgotten.increment();
    PastVerdict last = last(of(id));
    return List.of(
        new PastVerdict(
            last.atEpochMillis(), last.verdict(), last.evidence(), "no room to save the reason"));
  }

  /** Appends a published verdict. */
  void add(String id, PastVerdict verdict) {
    List<PastVerdict> all = new ArrayList<>(of(id));
    all.add(verdict);
    put(id, all);
  }

  /** Adds the stored history of a client that registered here before its record was read. */
  void merge(ClientRecord stored, Shard shard) {
    int row = shard.rowOf(stored.spec().id());
    if (row != Shard.NONE) {
      merge(stored.spec().id(), stored.history(), shard.verdict(row));
    }
  }

  /** Merges a stored history into that of a client whose verdict on this node is as given. */
  void merge(String id, List<PastVerdict> stored, Verdict current) {
    List<PastVerdict> own = of(id);
    if (own.containsAll(stored)) {
      return;
    }
    if (own.isEmpty() && current == Verdict.ALIVE) {
      // The registration was not kept, because the client looked new.
      long now = System.currentTimeMillis();
      own = List.of(new PastVerdict(now, current, Evidence.REGISTERED, "registered again"));
    }
    // This node's latest verdict stays last, even if the other node's clock is ahead.
    PastVerdict latest = last(own.isEmpty() ? stored : own);
    Comparator<PastVerdict> latestLast = Comparator.comparing(latest::equals);
    List<PastVerdict> sorted =
        Stream.concat(stored.stream(), own.stream())
            .distinct()
            .sorted(latestLast.thenComparingLong(PastVerdict::atEpochMillis))
            .toList();
    List<PastVerdict> all = new ArrayList<>();
    for (PastVerdict past : sorted) {
      // A healthy client that changes nodes gets no new entry.
      if (all.isEmpty()
          || past.verdict() != Verdict.ALIVE
          || past.evidence() == Evidence.REPORTED
          || last(all).verdict() != Verdict.ALIVE) {
        all.add(past);
      }
    }
    put(id, all);
  }

  /** Replaces a client's history. */
  void put(String id, List<PastVerdict> all) {
    boolean known = remove(id);
    if (all.isEmpty()
        || (!known && isOnlyRegistration(all) && histories.size() >= REGISTRATIONS_MAX)) {
      return;
    }
    List<PastVerdict> kept =
        List.copyOf(all.subList(Math.max(0, all.size() - PastVerdict.HISTORY_MAX), all.size()));
    long needed = bytesOf(id, kept);
    String tenant = ClientIds.tenant(id);
    while (bytes.places() + needed > bytesMax && !histories.isEmpty()) {
      forgotten.increment();
      String oldest = Objects.requireNonNull(bytes.oldestOfLargest(0));
      boolean isModest = bytes.oldestOfLargest(2 * (bytes.placesOf(tenant) + needed)) != null;
      if (!known && !isModest && !displaces(last(kept), last(of(oldest)))) {
        return;
      }
      remove(oldest);
    }
    histories.put(id, kept);
    bytes.add(id, tenant, needed);
  }

  private static boolean isOnlyRegistration(List<PastVerdict> history) {
    return history.size() == 1 && last(history).evidence() == Evidence.REGISTERED;
  }

  // A history outlives its eviction in the stored record. If every suspicion were admitted, one
  // network fault would enlarge the records of a whole fleet.
  private static boolean displaces(PastVerdict next, PastVerdict oldest) {
    return next.verdict() == Verdict.DEAD
        || next.atEpochMillis() - oldest.atEpochMillis() > RECENT_MILLIS;
  }

  private boolean remove(String id) {
    bytes.remove(id);
    return histories.remove(id) != null;
  }

  private static long bytesOf(String id, List<PastVerdict> history) {
    int sum = CLIENT_BYTES + id.length();
    for (PastVerdict past : history) {
      sum += ENTRY_BYTES + past.reason().length();
    }
    return sum;
  }

  private static PastVerdict last(List<PastVerdict> history) {
    return history.get(history.size() - 1);
  }

  /** Checks a batch of histories and removes those whose client is gone. */
  void sweep(Predicate<String> isHere) {
    if (toSweep.isEmpty()) {
      toSweep.addAll(histories.keySet());
    }
    for (int i = 0; i < SWEPT_AT_ONCE && !toSweep.isEmpty(); i++) {
      String id = toSweep.remove();
      if (!isHere.test(id)) {
        remove(id);
      }
    }
  }
}
