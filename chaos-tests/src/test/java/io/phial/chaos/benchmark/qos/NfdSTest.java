package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.TraceFile.error;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NfdSTest {
  /** The staircase of Chen et al. 2002 at 1 % loss: a hundred times rarer for each interval. */
  @ParameterizedTest
  @CsvSource({
    "0.5, 101, 0.530",
    "1.0, 101, 0.030",
    "1.1, 6059, 0.566",
    "1.5, 10101, 0.530",
    "2.1, 605900, 0.566",
    "2.5, 1010101, 0.530"
  })
  void shouldFollowTheClosedForm(double delta, double recurrence, double duration) {
    assertThat(new NfdS(delta, 0.01).recurrence())
        .isCloseTo(recurrence, within(0.005 * recurrence));
    assertThat(new NfdS(delta, 0.01).duration()).isCloseTo(duration, within(0.0006));
  }

  @Test
  void shouldBeReproducedByTheSimulator() {
    for (NfdS.Deviation error : NfdS.simulate(3, 200_000, 0.1, 0.5, 1.0, 1.1)) {
      assertThat(error.recurrence()).as(error.toString()).isLessThan(5);
      assertThat(error.duration()).as(error.toString()).isLessThan(5);
      assertThat(error.detection()).as(error.toString()).isLessThan(0.1);
    }
  }
}
