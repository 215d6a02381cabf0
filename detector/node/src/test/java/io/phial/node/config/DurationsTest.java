package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.DurationText;
import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

class DurationsTest {
  @Property(seed = "20261123")
  void shouldReadBackWhatItWrites(@ForAll @LongRange(min = 0, max = 999_999_999L) long number) {
    for (long unit : new long[] {1, 1_000, 1_000_000, 1_000_000_000}) {
      Duration duration = Duration.ofNanos(number * unit);
      assertThat(Durations.parse(DurationText.exact(duration))).isEqualTo(duration);
    }
  }

  @Test
  void shouldReadFractions() {
    assertThat(Durations.parse("1.5s")).isEqualTo(Duration.ofMillis(1500));
  }
}
