package io.phial.core.memory;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A set of rows by their names, as ranges of numbers in each stream. Not thread-safe. */
public final class SpanSet {
  private static final Comparator<Long> BY_LANE =
      Comparator.<Long, Lane>comparing(Lane::of).thenComparing(Comparator.naturalOrder());

  /** For each stream, the last number of each range by its first. */
  private final TreeMap<Long, TreeMap<Long, Long>> streams = new TreeMap<>(BY_LANE);

  /** Returns a set of these spans. */
  public static SpanSet of(Collection<Span> spans) {
    SpanSet set = new SpanSet();
    spans.forEach(set::add);
    return set;
  }

  /** Adds the rows of a span. */
  public void add(Span span) {
    TreeMap<Long, Long> ranges = streams.computeIfAbsent(span.stream(), none -> new TreeMap<>());
    Map.Entry<Long, Long> before = ranges.floorEntry(span.first());
    long first =
        before != null && before.getValue() >= span.first() - 1 ? before.getKey() : span.first();
    long last = span.last();
    Map<Long, Long> touched = ranges.subMap(first, true, last + 1, true);
    for (long end : touched.values()) {
      last = Math.max(last, end);
    }
    touched.clear();
    ranges.put(first, last);
  }

  /** Removes the rows of a span. */
  public void remove(Span span) {
    TreeMap<Long, Long> ranges = streams.get(span.stream());
    if (ranges == null) {
      return;
    }
    for (Span range : overlapping(span)) {
      ranges.remove(range.first());
      if (range.first() < span.first()) {
        ranges.put(range.first(), span.first() - 1);
      }
      if (range.last() > span.last()) {
        ranges.put(span.last() + 1, range.last());
      }
    }
    if (ranges.isEmpty()) {
      streams.remove(span.stream());
    }
  }

  private List<Span> overlapping(Span span) {
    List<Span> found = new ArrayList<>();
    TreeMap<Long, Long> ranges = streams.get(span.stream());
    if (ranges != null) {
      Long before = ranges.floorKey(span.first());
      ranges
          .subMap(before == null ? span.first() : before, true, span.last(), true)
          .forEach(
              (first, last) -> {
                if (last >= span.first()) {
                  found.add(new Span(span.stream(), first, last));
                }
              });
    }
    return found;
  }

  /** Returns the parts of a span that this set has, in order. */
  public List<Span> within(Span span) {
    return overlapping(span).stream()
        .map(
            range ->
                new Span(
                    span.stream(),
                    Math.max(range.first(), span.first()),
                    Math.min(range.last(), span.last())))
        .toList();
  }

  /** Returns the parts of a span that this set lacks, in order. */
  public List<Span> lacking(Span span) {
    List<Span> gaps = new ArrayList<>();
    long next = span.first();
    for (Span range : overlapping(span)) {
      if (range.first() > next) {
        gaps.add(new Span(span.stream(), next, range.first() - 1));
      }
      next = range.last() + 1;
    }
    if (next <= span.last()) {
      gaps.add(new Span(span.stream(), next, span.last()));
    }
    return gaps;
  }

  /** Returns the parts of some spans that this set lacks. */
  public List<Span> lacking(Collection<Span> spans) {
    return spans.stream().flatMap(span -> lacking(span).stream()).toList();
  }

  /** Returns whether this set has a row. */
  public boolean contains(Row row) {
    TreeMap<Long, Long> ranges = streams.get(row.stream());
    Map.Entry<Long, Long> range = ranges == null ? null : ranges.floorEntry(row.number());
    return range != null && range.getValue() >= row.number();
  }

  /** Returns whether this set has no row. */
  public boolean isEmpty() {
    return streams.isEmpty();
  }

  /** Returns the ranges of one stream, in order. */
  public List<Span> spans(long stream) {
    List<Span> spans = new ArrayList<>();
    TreeMap<Long, Long> ranges = streams.get(stream);
    if (ranges != null) {
      ranges.forEach((first, last) -> spans.add(new Span(stream, first, last)));
    }
    return spans;
  }

  /** Returns all ranges, in the order of their lanes. */
  public List<Span> spans() {
    return streams.keySet().stream().flatMap(stream -> spans(stream).stream()).toList();
  }
}
