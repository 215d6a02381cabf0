package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IntervalLineTest {
  @Property(tries = 300)
  void shouldTellEachInterval(@ForAll @IntRange(min = 10, max = 86_400_000) int millis) {
    assertThat(IntervalLine.decode(IntervalLine.encode(millis))).isEqualTo(millis);
  }

  @ParameterizedTest
  @CsvSource({
    "INTERVAL 2s, 2000",
    "INTERVAL 4m, 240000",
    "INTERVAL 24h, 86400000",
    "INTERVAL 25h, 0",
    "INTERVAL 9ms, 0",
    "INTERVAL 2, 0",
    "INTERVAL, 0",
    "INTERVALS 2s, 0",
    "ACK, 0"
  })
  void shouldReadWhatPeopleWrite(String line, int millis) {
    assertThat(IntervalLine.decode(line)).isEqualTo(millis);
  }
}
