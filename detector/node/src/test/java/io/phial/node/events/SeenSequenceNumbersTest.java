package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.events.SeenSequenceNumbers.Sight;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class SeenSequenceNumbersTest {
  @Property(tries = 300)
  void shouldKnowWhatItHasRead(@ForAll List<@IntRange(min = 1, max = 60) Integer> numbers) {
    SeenSequenceNumbers seen = new SeenSequenceNumbers();
    Set<Integer> read = new HashSet<>();
    for (int number : numbers) {
      boolean isHighest = read.stream().allMatch(before -> number > before);
      Sight expected = isHighest ? Sight.NEW : read.contains(number) ? Sight.AGAIN : Sight.LATE;
      assertThat(seen.see(number)).isEqualTo(expected);
      read.add(number);
    }
  }

  @Test
  void shouldCountWhatTheLogLacksAndNobodyHeard() {
    SeenSequenceNumbers seen = new SeenSequenceNumbers();
    seen.see(5);
    assertThat(seen.missedBefore(5)).as("before the first one").isZero();
    assertThat(seen.see(3)).isEqualTo(Sight.LATE);
    seen.see(7);
    seen.see(12);
    seen.see(9);
    seen.see(15);
    assertThat(seen.missedBefore(12)).as("6, 8, 10, 11").isEqualTo(4);
    assertThat(seen.missedBefore(9)).isZero();
    assertThat(seen.missedBefore(15)).as("13, 14").isEqualTo(2);
  }
}
