package io.phial.core.replication;

import static io.phial.core.replication.Row.merge;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class RowPropertyTest {
  private static Row row(long stream, long number, long generation, long clock, String state) {
    return new Row(
        stream, number, generation, clock, 0, 0, "n1", new Row.Text("mute", "shop", state, "{}"));
  }

  /** Few values make ties common. No two rows have the same name, as in a cluster. */
  @Provide
  Arbitrary<List<Row>> versions() {
    Arbitrary<Long> values = Arbitraries.of(Long.MIN_VALUE, 0L, 1L, Long.MAX_VALUE);
    return Combinators.combine(
            Arbitraries.of(4L, 8L),
            Arbitraries.longs().between(1, 3),
            values,
            values,
            Arbitraries.of("", Row.REMOVED))
        .as(RowPropertyTest::row)
        .list()
        .ofSize(3)
        .uniqueElements(SequenceRange::of);
  }

  @Property
  void shouldMergeCommutatively(@ForAll("versions") List<Row> rows) {
    assertThat(merge(rows.get(0), rows.get(1))).isEqualTo(merge(rows.get(1), rows.get(0)));
  }

  @Property
  void shouldMergeAssociatively(@ForAll("versions") List<Row> rows) {
    assertThat(merge(merge(rows.get(0), rows.get(1)), rows.get(2)))
        .isEqualTo(merge(rows.get(0), merge(rows.get(1), rows.get(2))));
  }

  @Property
  void shouldMergeIdempotently(@ForAll("versions") List<Row> rows) {
    Row winner = merge(rows.get(0), rows.get(1));
    assertThat(merge(winner, winner)).isEqualTo(winner);
    assertThat(merge(rows.get(0), winner)).isEqualTo(winner);
    assertThat(merge(rows.get(1), winner)).isEqualTo(winner);
  }

  @Property
  void shouldLetNoWallClockDecide(
      @ForAll("versions") List<Row> rows, @ForAll long bornMillis, @ForAll long atMillis) {
    Row one = rows.get(0);
    Row moved =
        new Row(
            one.stream(),
            one.number(),
            one.generation(),
            one.clock(),
            bornMillis,
            atMillis,
            one.node(),
            one.text());
    assertThat(SequenceRange.of(merge(moved, rows.get(1))))
        .isEqualTo(SequenceRange.of(merge(one, rows.get(1))));
  }

  @Example
  void shouldPreferALaterGenerationThenARemovalThenALaterEdit() {
    Row edit = row(12, 9, 1, 20, "");
    Row laterEdit = row(8, 8, 1, 30, "");
    Row earlierRemoval = row(4, 7, 1, 10, Row.REMOVED);
    Row declaredAgain = row(4, 6, 2, 5, "");
    assertThat(merge(edit, laterEdit)).isEqualTo(laterEdit);
    assertThat(merge(laterEdit, earlierRemoval)).isEqualTo(earlierRemoval);
    assertThat(merge(earlierRemoval, declaredAgain)).isEqualTo(declaredAgain);
  }
}
