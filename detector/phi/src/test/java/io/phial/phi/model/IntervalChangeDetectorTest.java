package io.phial.phi.model;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.phi.model.Sender.AT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IntervalChangeDetectorTest {
  private final SplittableRandom random = new SplittableRandom(1);
  private final Sender sender = new Sender(SECOND);

  @ParameterizedTest
  @CsvSource({
    "1400,1,3",
    "2000,1,3",
    "60000,1,3",
    "200,1,4",
    "200,0,4",
    "1400,0,16",
    "2000,0,16",
    "5000,0,16",
    "60000,0,3"
  })
  void shouldFindOutAWrongInterval(long millis, int beats, int gaps) {
    sender.beats(gaps, millis * MILLI, beats);
    assertThat(sender.intervalNanos()).isEqualTo(millis * MILLI);
    assertThat(PhiModel.isIntervalOverridden(sender.state, AT)).isTrue();
    assertThat(sender.silenceNanos(8)).isBetween(4 * millis * MILLI, 9 * millis * MILLI);
  }

  @Test
  void shouldRefineWhatItFoundDespiteJitter() {
    for (int n = 0; n < 300; n++) {
      sender.beat(random.nextLong(4_500, 5_500) * MILLI, 0);
    }
    assertThat(sender.intervalNanos()).isCloseTo(5 * SECOND, withinPercentage(3));
    assertThat(sender.deadNanos()).isLessThan(25 * SECOND);
  }

  @ParameterizedTest
  @CsvSource({"0.1,0", "0.3,0", "0.5,0", "0.3,1", "0.9,1"})
  void shouldNotTakeLossForAnInterval(double loss, int numbered) {
    for (int n = 0; n < 100_000; n++) {
      int sent = Sender.sentUntilOneArrives(random, loss);
      sender.beat(sent * SECOND, sent * numbered);
    }
    assertThat(PhiModel.isIntervalOverridden(sender.state, AT)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"1,0", "1,1", "100,0", "100,1"})
  void shouldNotTakeADrainingQueueForAnInterval(long millis, int beats) {
    sender.beats(50, SECOND, beats);
    sender.beat(20 * SECOND, beats);
    sender.beats(21, millis * MILLI, beats);
    assertThat(sender.intervalNanos()).isEqualTo(SECOND);
  }

  @Test
  void shouldGoBackToTheDeclaredIntervalWithoutEndingTheSilence() {
    sender.beats(4, 200 * MILLI, 1);
    PhiModel.revertInterval(sender.state, AT, SECOND);
    assertThat(sender.intervalNanos()).isEqualTo(SECOND);
    assertThat(PhiModel.isIntervalOverridden(sender.state, AT)).isFalse();
    assertThat(PhiModel.lastArrivalNanos(sender.state, AT)).isEqualTo(sender.now);
  }
}
