package io.phial.core.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class SequenceRangeSetPropertyTest {
  /** Facts, facts, history and verdicts: the order of the lanes is not that of the numbers. */
  private static final List<Long> STREAMS = List.of(8L, 12L, 5L, 2L);

  @Property(tries = 200)
  void shouldBehaveAsASetOfRows(@ForAll long seed, @ForAll boolean isAtTheLimit) {
    SplittableRandom random = new SplittableRandom(seed);
    long base = isAtTheLimit ? (1L << 53) - 41 : 0;
    SequenceRangeSet set = new SequenceRangeSet();
    Set<SequenceRange> plain = new HashSet<>();
    for (int step = 0; step < 60; step++) {
      SequenceRange range = any(random, base);
      if (random.nextBoolean()) {
        set.add(range);
        plain.addAll(singles(range));
      } else {
        set.remove(range);
        singles(range).forEach(plain::remove);
      }
      assertThat(set.ranges()).isEqualTo(ranges(List.copyOf(plain)));
      assertThat(set.isEmpty()).isEqualTo(plain.isEmpty());
      SequenceRange asked = any(random, base);
      List<SequenceRange> rows = singles(asked);
      assertThat(set.within(asked))
          .isEqualTo(ranges(rows.stream().filter(plain::contains).toList()));
      assertThat(set.lacking(asked))
          .isEqualTo(ranges(rows.stream().filter(row -> !plain.contains(row)).toList()));
      assertThat(rows).allMatch(row -> set.contains(rowAt(row)) == plain.contains(row));
    }
  }

  private static SequenceRange any(SplittableRandom random, long base) {
    long first = random.nextLong(1, 41);
    long last = Math.min(40, first + random.nextInt(random.nextBoolean() ? 3 : 30));
    return new SequenceRange(
        STREAMS.get(random.nextInt(STREAMS.size())), base + first, base + last);
  }

  private static List<SequenceRange> singles(SequenceRange range) {
    return LongStream.rangeClosed(range.first(), range.last())
        .mapToObj(number -> new SequenceRange(range.stream(), number, number))
        .toList();
  }

  /** Returns the fewest ranges that cover some rows. Digests need this one form of each set. */
  private static List<SequenceRange> ranges(List<SequenceRange> singles) {
    List<SequenceRange> sorted = new ArrayList<>(singles);
    sorted.sort(
        Comparator.<SequenceRange>comparingInt(it -> STREAMS.indexOf(it.stream()))
            .thenComparingLong(SequenceRange::first));
    List<SequenceRange> ranges = new ArrayList<>();
    for (SequenceRange row : sorted) {
      SequenceRange before = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
      if (before != null && before.stream() == row.stream() && before.last() + 1 == row.first()) {
        ranges.set(ranges.size() - 1, before.until(row.last()));
      } else {
        ranges.add(row);
      }
    }
    return ranges;
  }

  private static Row rowAt(SequenceRange name) {
    return new Row(name.stream(), name.first(), 0, 0, 0, 0, "n1", new Row.Text("", "", "", ""));
  }
}
