package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StallDetectorTest {
  private long now = Long.MAX_VALUE - SECOND;
  private final StallDetector watch = new StallDetector(now);

  private void tickAfter(long nanos) {
    now += nanos;
    watch.onTick(now);
  }

  @Test
  void shouldSeeNoStallInSlowTicks() {
    assertThat(watch.waitedNanos(now)).isZero();
    tickAfter(StallDetector.STALL_NANOS);
    assertThat(watch.waitedNanos(now)).isZero();
  }

  @Test
  void shouldAgeInputThatIsReadBeforeTheLateTick() {
    assertThat(watch.waitedNanos(now + 10 * SECOND)).isEqualTo(10 * SECOND);
  }

  @ParameterizedTest
  @CsvSource({"500, 1000", "3000, 1000", "6000, 2000", "60000, 3000"})
  void shouldAgeInputUntilTheSocketsAreDrained(long stallMillis, long drainMillis) {
    tickAfter(stallMillis * MILLI);
    for (long millis = 200; millis < drainMillis; millis += 200) {
      tickAfter(200 * MILLI);
      assertThat(watch.waitedNanos(now)).isEqualTo((stallMillis + millis) * MILLI);
    }
    tickAfter(200 * MILLI);
    assertThat(watch.waitedNanos(now)).isZero();
  }

  @Test
  void shouldRememberALongStallWhoseInputIsReadAfterAFurtherOne() {
    tickAfter(8 * SECOND);
    for (int i = 0; i < 8; i++) {
      tickAfter(200 * MILLI);
    }
    tickAfter(2 * SECOND);
    assertThat(watch.waitedNanos(now)).isEqualTo(11_600 * MILLI);
  }

  @Test
  void shouldLookBackOverTwoStallsAtMost() {
    tickAfter(10 * SECOND);
    tickAfter(SECOND);
    assertThat(watch.waitedNanos(now)).isEqualTo(11 * SECOND);
    tickAfter(SECOND);
    assertThat(watch.waitedNanos(now)).isEqualTo(2 * SECOND);
  }
}
