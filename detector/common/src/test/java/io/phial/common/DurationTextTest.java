package io.phial.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationTextTest {
  @ParameterizedTest
  @CsvSource({
    "PT0S, 0s, 0s",
    "PT0.000254S, 0.254ms, 0.25ms",
    "PT0.9996S, 999.6ms, 1s",
    "PT6.064S, 6.064s, 6.06s",
    "PT59.999S, 59.999s, 1m",
    "PT300S, 5m, 5m",
    "PT-90.4S, -1m30.4s, -1m30s",
    "PT2H29M40S, 2h29m40s, 2h30m",
    "P31DT1S, 31d1s, 31d"
  })
  void shouldWriteTheLargestUnits(Duration duration, String exact, String rounded) {
    assertThat(DurationText.exact(duration)).isEqualTo(exact);
    assertThat(DurationText.rounded(duration.toNanos())).isEqualTo(rounded);
  }
}
