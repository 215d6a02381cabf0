package io.phial.core.memory;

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

class SpanSetPropertyTest {
  /** Facts, facts, history and verdicts: the order of the lanes is not that of the numbers. */
  private static final List<Long> STREAMS = List.of(8L, 12L, 5L, 2L);

  @Property(tries = 200)
  void shouldBehaveAsASetOfRows(@ForAll long seed, @ForAll boolean isAtTheLimit) {
    SplittableRandom random = new SplittableRandom(seed);
    long base = isAtTheLimit ? (1L << 53) - 41 : 0;
    SpanSet set = new SpanSet();
    Set<Span> plain = new HashSet<>();
    for (int step = 0; step < 60; step++) {
      Span span = any(random, base);
      if (random.nextBoolean()) {
        set.add(span);
        plain.addAll(singles(span));
      } else {
        set.remove(span);
        singles(span).forEach(plain::remove);
      }
      assertThat(set.spans()).isEqualTo(ranges(List.copyOf(plain)));
      assertThat(set.isEmpty()).isEqualTo(plain.isEmpty());
      Span asked = any(random, base);
      List<Span> rows = singles(asked);
      assertThat(set.within(asked))
          .isEqualTo(ranges(rows.stream().filter(plain::contains).toList()));
      assertThat(set.lacking(asked))
          .isEqualTo(ranges(rows.stream().filter(row -> !plain.contains(row)).toList()));
      assertThat(rows).allMatch(row -> set.contains(rowAt(row)) == plain.contains(row));
    }
  }

  private static Span any(SplittableRandom random, long base) {
    long first = random.nextLong(1, 41);
    long last = Math.min(40, first + random.nextInt(random.nextBoolean() ? 3 : 30));
    return new Span(STREAMS.get(random.nextInt(STREAMS.size())), base + first, base + last);
  }

  private static List<Span> singles(Span span) {
    return LongStream.rangeClosed(span.first(), span.last())
        .mapToObj(number -> new Span(span.stream(), number, number))
        .toList();
  }

  /** Returns the fewest spans that cover some rows. Digests need this one form of each set. */
  private static List<Span> ranges(List<Span> singles) {
    List<Span> sorted = new ArrayList<>(singles);
    sorted.sort(
        Comparator.<Span>comparingInt(it -> STREAMS.indexOf(it.stream()))
            .thenComparingLong(Span::first));
    List<Span> ranges = new ArrayList<>();
    for (Span row : sorted) {
      Span before = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
      if (before != null && before.stream() == row.stream() && before.last() + 1 == row.first()) {
        ranges.set(ranges.size() - 1, before.until(row.last()));
      } else {
        ranges.add(row);
      }
    }
    return ranges;
  }

  private static Row rowAt(Span name) {
    return new Row(name.stream(), name.first(), 0, 0, 0, 0, "n1", new Row.Text("", "", "", ""));
  }
}
