package io.phial.core.replication;

import static io.phial.common.Nanos.MILLI;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's copy of the facts and the history. It holds all facts, and the history that is not on
 * the disk yet. It also knows by name every row that it has ever had, so it never fetches one again
 * that was replaced, removed or pruned. Thread-safe; no method does I/O.
 */
/*
 * Nodes reconcile by the names of rows, as in van Renesse et al., "Efficient Reconciliation and
 * Flow Control for Anti-Entropy Protocols" (2008), section 3.2. A node that claims a range holds
 * each row of it that still counts, because all nodes agree on which of two rows replaces the
 * other.
 */
public final class Replica {
  /** Runs and changes wait for at most this much other history in a transaction. */
  private static final int HISTORY_ROWS_PER_WRITE = 4_096;

  private record Name(long stream, long number) {
    static final Comparator<Name> ORDER =
        Comparator.comparingLong(Name::stream).thenComparingLong(Name::number);

    static Name of(Row row) {
      return new Name(row.stream(), row.number());
    }
  }

  /** A transaction, and the rows that it stands for. */
  public record Write(DiskState state, List<SequenceRange> ranges) {}

  private final String node;
  private final long random;
  private final long unsavedBytesMax;
  private final long startNanos;
  private final Map<ReplicationLane, Long> numbers = new EnumMap<>(ReplicationLane.class);

  /** The facts by kind and subject. */
  private final Map<String, Map<String, Row>> facts = new HashMap<>();

  /** The facts and the unsaved history. */
  private final TreeMap<Name, Row> rows = new TreeMap<>(Name.ORDER);

  private final SequenceRangeSet held = new SequenceRangeSet();
  private final SequenceRangeSet unsaved = new SequenceRangeSet();
  private final SequenceRangeSet expired = new SequenceRangeSet();

  /** History that has come by, and was dropped for lack of room. */
  private final SequenceRangeSet dropped = new SequenceRangeSet();

  private final List<Row> deleted = new ArrayList<>();
  private final List<SequenceRange> discarded = new ArrayList<>();
  private final SequenceRangeSet unsavedExpired = new SequenceRangeSet();

  private long clockAtStart;
  private long lastStamp;

  /** How far the clock was ahead of the time of day in the last fact on the disk. */
  private long savedLeadMicros;

  private long runningMillisAtStart;
  private ObjIntConsumer<Row> onFact = (fact, sign) -> {};
  private long unsavedBytes;

  /**
   * Creates an empty replica.
   *
   * @param random names the streams of this process
   * @param unsavedBytesMax limits the history that waits for the disk
   */
  public Replica(String node, long random, long unsavedBytesMax, long nowNanos) {
    this.node = node;
    this.random = random;
    this.unsavedBytesMax = unsavedBytesMax;
    this.startNanos = nowNanos;
  }

  /** Continues from a disk. Call it before the first row is written. */
  public synchronized void load(DiskState disk, long nowNanos) {
    savedLeadMicros =
        disk.rows().stream()
            .max(Comparator.comparingLong(Row::clock))
            .map(last -> last.clock() - last.atMillis() * 1_000)
            .orElse(0L);
    observe(disk.clock(), nowNanos);
    runningMillisAtStart = disk.runningMillis();
    disk.held().forEach(held::add);
    disk.expired().forEach(expired::add);
    disk.rows().forEach(this::merge);
  }

  /**
   * Moves the clock up to the time of day, in Unix milliseconds. Call it once, after {@link #load}.
   * Until then, the clock lacks the time for which this node was down.
   */
  public synchronized void startClock(long epochMillis, long nowNanos) {
    // If a wrong wall clock has once moved this clock ahead, the nodes that kept running still have
    // that lead. Without it, their earlier rows would supersede this node's later ones.
    // If none kept running, its loss would look like a step of the wall clock, and delay jobs.
    observe(epochMillis * 1_000 + Math.max(0, savedLeadMicros), nowNanos);
  }

  /**
   * Reads a hybrid logical clock in microseconds (Kulkarni et al., "Logical Physical Clocks",
   * 2014). It is later than every row that this node has seen. It starts at the time of day and
   * then follows the monotonic one, so no step of a wall clock reorders rows. It may jump ahead, so
   * it measures no durations.
   */
  public synchronized long clock(long nowNanos) {
    lastStamp = Math.max(lastStamp + 1, clockAt(nowNanos));
    return lastStamp;
  }

  /** Returns about what {@link #clock} showed at a recent instant. */
  public synchronized long clockAt(long nanos) {
    return clockAtStart + (nanos - startNanos) / 1_000;
  }

  /** Moves the clock past that of another node. */
  public synchronized void observe(long clock, long nowNanos) {
    clockAtStart = Math.max(clockAtStart, clock + 1 - (nowNanos - startNanos) / 1_000);
  }

  /** Returns for how long nodes have run with this disk. Only this time makes a row old. */
  public synchronized long runningMillis(long nowNanos) {
    return runningMillisAtStart + (nowNanos - startNanos) / MILLI;
  }

  /** Returns a fact, which may be a removal, or null. */
  public synchronized @Nullable Row fact(String kind, String subject) {
    return facts.getOrDefault(kind, Map.of()).get(subject);
  }

  /** Returns all facts of a kind, with the removals, in no order. */
  public synchronized List<Row> facts(String kind) {
    return List.copyOf(facts.getOrDefault(kind, Map.of()).values());
  }

  /** Sets what hears of each fact that comes, with 1, and goes, with -1. Call it first. */
  public synchronized void onFact(ObjIntConsumer<Row> listener) {
    onFact = listener;
  }

  /** Writes a row of this node. If it is history and finds no room, {@link #isHeld} says so. */
  public synchronized Row write(
      ReplicationLane lane,
      long generation,
      long clock,
      Row.Text text,
      long atMillis,
      long nowNanos) {
    long number = numbers.merge(lane, 1L, Long::sum);
    Row row =
        new Row(
            lane.stream(random),
            number,
            generation,
            clock,
            runningMillis(nowNanos),
            atMillis,
            node,
            text);
    take(SequenceRange.of(row), List.of(row), new ArrayList<>());
    return row;
  }

  /** Takes rows of another node, and returns the facts that have changed and the new history. */
  public synchronized List<Row> receive(RowBatch batch, long nowNanos) {
    observe(batch.clock(), nowNanos);
    TreeMap<Name, Row> offered = new TreeMap<>(Name.ORDER);
    long shiftMillis = runningMillis(nowNanos) - batch.runningMillis();
    batch.rows().forEach(row -> offered.put(Name.of(row), row.shifted(shiftMillis)));
    List<Row> news = new ArrayList<>();
    for (SequenceRange range : batch.ranges()) {
      for (SequenceRange gap : held.lacking(range)) {
        take(gap, in(offered, gap).values(), news);
      }
    }
    return news;
  }

  private void take(SequenceRange range, Collection<Row> offered, List<Row> news) {
    if (range.lane() == ReplicationLane.FACTS) {
      offered.stream().filter(this::merge).forEach(news::add);
    } else {
      offered.stream().filter(row -> !dropped.contains(row)).forEach(news::add);
      if (unsavedBytes > roomOf(range)) {
        dropped.add(range);
        return;
      }
      dropped.remove(range);
      for (Row row : offered) {
        rows.put(Name.of(row), row);
        unsavedBytes += row.bytes();
      }
    }
    held.add(range);
    unsaved.add(range);
  }

  /**
   * Returns how many unsaved bytes make this node drop a row. Verdicts leave room for the other
   * history. Those of other nodes give way first, because they can be fetched later.
   */
  private long roomOf(SequenceRange range) {
    if (range.lane() != ReplicationLane.VERDICTS) {
      return unsavedBytesMax;
    }
    return unsavedBytesMax / 4 * (range.stream() == range.lane().stream(random) ? 3 : 1);
  }

  private boolean merge(Row row) {
    Map<String, Row> ofKind = facts.computeIfAbsent(row.text().kind(), first -> new HashMap<>());
    Row before = ofKind.get(row.text().subject());
    if (before != null && Row.merge(before, row).equals(before)) {
      return false;
    } else if (before != null) {
      rows.remove(Name.of(before));
      onFact.accept(before, -1);
    }
    ofKind.put(row.text().subject(), row);
    rows.put(Name.of(row), row);
    onFact.accept(row, 1);
    return true;
  }

  private static SortedMap<Name, Row> in(SortedMap<Name, Row> all, SequenceRange range) {
    return all.subMap(
        new Name(range.stream(), range.first()), new Name(range.stream(), range.last() + 1));
  }

  /** Returns whether this node has a row, or has had it. */
  public synchronized boolean isHeld(Row row) {
    return held.contains(row);
  }

  /** Returns the facts and the names of all rows, as a disk that had everything would. */
  public synchronized DiskState state(long nowNanos) {
    return new DiskState(
        clock(nowNanos), runningMillis(nowNanos), List.of(), allFacts(), held(), expired());
  }

  /** Returns the rows that this node has, or has had. */
  public synchronized List<SequenceRange> held() {
    return held.ranges();
  }

  /** As {@link #held()}, for some streams. */
  public synchronized List<SequenceRange> held(Collection<Long> streams) {
    return streams.stream().flatMap(stream -> held.ranges(stream).stream()).toList();
  }

  /** Returns a hash of {@link #held()} without some streams, and of {@link #expired}. */
  public synchronized long digestWithout(Set<Long> streams) {
    long digest = 0;
    for (SequenceRange range : held.ranges()) {
      digest = streams.contains(range.stream()) ? digest : mix(digest, range);
    }
    for (SequenceRange range : expired.ranges()) {
      digest = mix(digest, range);
    }
    return digest;
  }

  private static long mix(long digest, SequenceRange range) {
    long prime = 0x9E3779B97F4A7C15L;
    return ((digest * prime + range.stream()) * prime + range.first()) * prime + range.last();
  }

  /** Returns the parts of some ranges that this node has never had. */
  public synchronized List<SequenceRange> lacking(Collection<SequenceRange> ranges) {
    return held.lacking(ranges);
  }

  /** Returns whether the disk has all of these rows, or newer ones in their place. */
  public synchronized boolean isSaved(Collection<SequenceRange> ranges) {
    return discarded.isEmpty()
        && held.lacking(ranges).isEmpty()
        && ranges.stream().allMatch(range -> unsaved.within(range).isEmpty());
  }

  /** Returns the rows that are not on the disk yet. */
  public synchronized List<SequenceRange> unsaved() {
    return unsaved.ranges();
  }

  /** Returns the states of services that are not on the disk yet. */
  public synchronized List<Row> unsavedStates() {
    return unsaved.ranges().stream()
        .flatMap(range -> in(rows, range).values().stream())
        .filter(Row::hasServiceState)
        .toList();
  }

  /** Returns for how long this node's oldest verdict or state has waited for the disk, or 0. */
  public synchronized long unsavedMillis(long nowNanos) {
    long stream = ReplicationLane.VERDICTS.stream(random);
    Map.Entry<Name, Row> first = rows.ceilingEntry(new Name(stream, 0));
    return first == null || first.getKey().stream != stream
        ? 0
        : runningMillis(nowNanos) - first.getValue().bornMillis();
  }

  /** Returns whether so little history waits for the disk that more may be fetched. */
  public synchronized boolean hasRoom() {
    return unsavedBytes < unsavedBytesMax / 8;
  }

  /** Returns the first part of a range that this node has, or null. */
  public synchronized @Nullable SequenceRange firstHeld(SequenceRange wanted) {
    SequenceRange first = held.within(wanted).stream().findFirst().orElse(null);
    if (first == null || first.lane() == ReplicationLane.FACTS) {
      return first;
    }
    // It must be either in memory or on the disk.
    SequenceRange waiting = unsaved.within(first).stream().findFirst().orElse(first);
    return waiting.first() == first.first() ? waiting : first.until(waiting.first() - 1);
  }

  /** Returns the first page of a {@link #firstHeld} range, or null if only the disk has it. */
  public synchronized @Nullable RowBatch page(SequenceRange range, long nowNanos) {
    boolean isHere = range.lane() == ReplicationLane.FACTS || unsaved.lacking(range).isEmpty();
    return isHere ? page(range, in(rows, range).values(), nowNanos) : null;
  }

  /** Returns the first page of a range, from more of its rows than fit or from all of them. */
  public synchronized RowBatch page(SequenceRange range, Collection<Row> inOrder, long nowNanos) {
    List<Row> page = new ArrayList<>();
    long bytes = 0;
    long last = range.last();
    for (Row row : inOrder) {
      if (page.size() == RowBatch.ROWS_MAX || bytes >= RowBatch.BYTES_MAX) {
        last = row.number() - 1;
        break;
      }
      page.add(row);
      bytes += row.bytes();
    }
    return new RowBatch(clock(nowNanos), runningMillis(nowNanos), List.of(range.until(last)), page);
  }

  /** Returns a batch of exactly these rows. */
  public synchronized RowBatch batchOf(List<Row> some, long nowNanos) {
    SequenceRangeSet ranges = new SequenceRangeSet();
    some.forEach(row -> ranges.add(SequenceRange.of(row)));
    return new RowBatch(clock(nowNanos), runningMillis(nowNanos), ranges.ranges(), some);
  }

  /** Returns the next transaction. Until {@link #onWritten}, the following one repeats it. */
  public synchronized Write nextWrite(long nowNanos) {
    List<SequenceRange> ranges = new ArrayList<>();
    List<Row> taken = new ArrayList<>();
    int room = HISTORY_ROWS_PER_WRITE;
    List<SequenceRange> all = new ArrayList<>(unsaved.ranges());
    // No other disk may have this node's own states, so they go before those that it has fetched.
    all.sort(
        Comparator.comparing(SequenceRange::lane)
            .thenComparing(it -> it.stream() != it.lane().stream(random)));
    for (SequenceRange waiting : all) {
      // All facts go together, or the disk could lack both a fact and the row that replaced it.
      boolean isFacts = waiting.lane() == ReplicationLane.FACTS;
      if (isFacts || room > 0) {
        SequenceRange range =
            isFacts || waiting.last() - waiting.first() < room
                ? waiting
                : waiting.until(endOfFirst(room, waiting));
        Collection<Row> own = in(rows, range).values();
        room -= isFacts ? 0 : own.size();
        ranges.add(range);
        taken.addAll(own);
      }
    }
    var state =
        new DiskState(
            clock(nowNanos),
            runningMillis(nowNanos),
            List.copyOf(deleted),
            taken,
            savedWith(ranges),
            streamsOf(unsavedExpired.ranges()).stream()
                .flatMap(stream -> expired.ranges(stream).stream())
                .toList(),
            List.copyOf(discarded));
    return new Write(state, ranges);
  }

  private long endOfFirst(int count, SequenceRange range) {
    return in(rows, range).values().stream()
        .skip(count)
        .findFirst()
        .map(next -> next.number() - 1)
        .orElse(range.last());
  }

  /** Returns what the disk will have of some streams, once it has these ranges of them. */
  private List<SequenceRange> savedWith(List<SequenceRange> ranges) {
    Set<Long> streams = streamsOf(ranges);
    streams.addAll(streamsOf(discarded));
    SequenceRangeSet saved = SequenceRangeSet.of(unsaved.lacking(held(streams)));
    ranges.forEach(saved::add);
    return saved.ranges();
  }

  private static Set<Long> streamsOf(List<SequenceRange> ranges) {
    Set<Long> streams = new LinkedHashSet<>();
    ranges.forEach(range -> streams.add(range.stream()));
    return streams;
  }

  /** Notes that the disk has a transaction. */
  public synchronized void onWritten(Write write) {
    for (SequenceRange range : write.ranges) {
      unsaved.remove(range);
      if (range.lane() != ReplicationLane.FACTS) {
        SortedMap<Name, Row> saved = in(rows, range);
        saved.values().forEach(row -> unsavedBytes -= row.bytes());
        saved.clear();
      }
    }
    deleted.subList(0, write.state.deleted().size()).clear();
    discarded.subList(0, write.state.discarded().size()).clear();
    write.state.expired().forEach(unsavedExpired::remove);
  }

  /**
   * Returns the ranges from which some node has dropped a removal. A node that lacks any of them
   * may still have the fact that was removed, and must {@link #sweep}.
   */
  public synchronized List<SequenceRange> expired() {
    return expired.ranges();
  }

  /** Returns whether this node may have missed a removal that another node has dropped. */
  public synchronized boolean mustSweep(List<SequenceRange> expiredElsewhere) {
    return !expired.lacking(held.lacking(expiredElsewhere)).isEmpty();
  }

  /**
   * Returns what to fetch from a node with these {@link #held} and {@link #expired} ranges. Expired
   * ranges come last, so that they show a complete disk. A node that must sweep gives no states.
   */
  public synchronized List<SequenceRange> toFetch(
      List<SequenceRange> itsHeld, List<SequenceRange> itsExpired) {
    boolean mustSweep =
        SequenceRangeSet.of(itsExpired)
            .lacking(SequenceRangeSet.of(itsHeld).lacking(expired()))
            .stream()
            .anyMatch(range -> range.lane() == ReplicationLane.VERDICTS);
    List<SequenceRange> wanted = held.lacking(itsHeld);
    return Stream.concat(
            expired.lacking(wanted).stream(),
            wanted.stream().flatMap(it -> expired.within(it).stream()))
        .filter(range -> !mustSweep || range.lane() != ReplicationLane.VERDICTS)
        .toList();
  }

  /** Drops the removals that were written before a running time. */
  public synchronized void expire(long bornBeforeMillis) {
    List<SequenceRange> ranges = new ArrayList<>();
    for (Row row : allFacts()) {
      if (row.isRemoval() && row.bornMillis() < bornBeforeMillis) {
        ranges.add(new SequenceRange(row.stream(), 1, row.number()));
      }
    }
    expireWithin(ranges);
  }

  /** Drops the removals that another node has dropped. Call it unless {@link #mustSweep}. */
  public synchronized void adoptExpired(List<SequenceRange> ranges) {
    for (SequenceRange range : expired.lacking(SequenceRangeSet.of(ranges).ranges())) {
      expired.add(range);
      unsavedExpired.add(range);
      in(rows, range).values().stream()
          .filter(row -> row.isRemoval() && row.lane() == ReplicationLane.FACTS)
          .toList()
          .forEach(this::delete);
    }
  }

  /**
   * Deletes the facts that another node has had and no longer has, and returns them.
   *
   * @param had what that node has had
   * @param has the facts that it still has of those
   */
  public synchronized List<Row> sweep(SequenceRangeSet had, SequenceRangeSet has) {
    List<Row> gone = allFacts().stream().filter(r -> had.contains(r) && !has.contains(r)).toList();
    gone.forEach(this::delete);
    return gone;
  }

  /**
   * Discards the states of services that another node has had, so that they are fetched again
   * without those that it has removed. Returns whether there were any.
   */
  public synchronized boolean discardStates(List<SequenceRange> had) {
    List<SequenceRange> both =
        unsaved.lacking(had).stream()
            .filter(range -> range.lane() == ReplicationLane.VERDICTS)
            .flatMap(range -> held.within(range).stream())
            .toList();
    both.forEach(held::remove);
    return discarded.addAll(both);
  }

  /** Drops the removals among those of some rows that this node has. */
  public synchronized void expireWithin(List<SequenceRange> ranges) {
    adoptExpired(ranges.stream().flatMap(range -> held.within(range).stream()).toList());
  }

  private List<Row> allFacts() {
    return facts.values().stream().flatMap(ofKind -> ofKind.values().stream()).toList();
  }

  private void delete(Row fact) {
    Objects.requireNonNull(facts.get(fact.text().kind())).remove(fact.text().subject());
    rows.remove(Name.of(fact));
    onFact.accept(fact, -1);
    deleted.add(fact);
  }
}
