package io.phial.core.replication;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A set of rows, held as sequence ranges for each stream. Not thread-safe. */
public final class SequenceRangeSet {
  private static final Comparator<Long> BY_LANE =
      Comparator.<Long, ReplicationLane>comparing(ReplicationLane::of)
          .thenComparing(Comparator.naturalOrder());

  /** For each stream, the last number of each range by its first. */
  private final TreeMap<Long, TreeMap<Long, Long>> streams = new TreeMap<>(BY_LANE);

  /** Returns a set of these ranges. */
  public static SequenceRangeSet of(Collection<SequenceRange> ranges) {
    SequenceRangeSet set = new SequenceRangeSet();
    ranges.forEach(set::add);
    return set;
  }

  /** Adds the rows of a range. */
  public void add(SequenceRange range) {
    TreeMap<Long, Long> lastByFirst =
        streams.computeIfAbsent(range.stream(), none -> new TreeMap<>());
    Map.Entry<Long, Long> before = lastByFirst.floorEntry(range.first());
    long first =
        before != null && before.getValue() >= range.first() - 1 ? before.getKey() : range.first();
    long last = range.last();
    Map<Long, Long> touched = lastByFirst.subMap(first, true, last + 1, true);
    for (long end : touched.values()) {
      last = Math.max(last, end);
    }
    touched.clear();
    lastByFirst.put(first, last);
  }

  /** Removes the rows of a range. */
  public void remove(SequenceRange range) {
    TreeMap<Long, Long> lastByFirst = streams.get(range.stream());
    if (lastByFirst == null) {
      return;
    }
    for (SequenceRange held : overlapping(range)) {
      lastByFirst.remove(held.first());
      if (held.first() < range.first()) {
        lastByFirst.put(held.first(), range.first() - 1);
      }
      if (held.last() > range.last()) {
        lastByFirst.put(range.last() + 1, held.last());
      }
    }
    if (lastByFirst.isEmpty()) {
      streams.remove(range.stream());
    }
  }

  private List<SequenceRange> overlapping(SequenceRange range) {
    List<SequenceRange> found = new ArrayList<>();
    TreeMap<Long, Long> lastByFirst = streams.get(range.stream());
    if (lastByFirst != null) {
      Long before = lastByFirst.floorKey(range.first());
      lastByFirst
          .subMap(before == null ? range.first() : before, true, range.last(), true)
          .forEach((first, last) -> {
            if (last >= range.first()) {
              found.add(new SequenceRange(range.stream(), first, last));
            }
          });
    }
    return found;
  }

  /** Returns the parts of a range that this set has, in order. */
  public List<SequenceRange> within(SequenceRange range) {
    return overlapping(range).stream()
        .map(held ->
            new SequenceRange(
                range.stream(),
                Math.max(held.first(), range.first()),
                Math.min(held.last(), range.last())))
        .toList();
  }

  /** Returns the parts of a range that this set lacks, in order. */
  public List<SequenceRange> lacking(SequenceRange range) {
    List<SequenceRange> gaps = new ArrayList<>();
    long next = range.first();
    for (SequenceRange held : overlapping(range)) {
      if (held.first() > next) {
        gaps.add(new SequenceRange(range.stream(), next, held.first() - 1));
      }
      next = held.last() + 1;
    }
    if (next <= range.last()) {
      gaps.add(new SequenceRange(range.stream(), next, range.last()));
    }
    return gaps;
  }

  /** Returns the parts of some ranges that this set lacks. */
  public List<SequenceRange> lacking(Collection<SequenceRange> ranges) {
    return ranges.stream().flatMap(range -> lacking(range).stream()).toList();
  }

  /** Returns whether this set has a row. */
  public boolean contains(Row row) {
    TreeMap<Long, Long> lastByFirst = streams.get(row.stream());
    Map.Entry<Long, Long> held = lastByFirst == null ? null : lastByFirst.floorEntry(row.number());
    return held != null && held.getValue() >= row.number();
  }

  /** Returns whether this set has no row. */
  public boolean isEmpty() {
    return streams.isEmpty();
  }

  /** Returns the ranges of one stream, in order. */
  public List<SequenceRange> ranges(long stream) {
    List<SequenceRange> ranges = new ArrayList<>();
    TreeMap<Long, Long> lastByFirst = streams.get(stream);
    if (lastByFirst != null) {
      lastByFirst.forEach((first, last) -> ranges.add(new SequenceRange(stream, first, last)));
    }
    return ranges;
  }

  /** Returns all ranges, in the order of their lanes. */
  public List<SequenceRange> ranges() {
    return streams.keySet().stream().flatMap(stream -> ranges(stream).stream()).toList();
  }
}
