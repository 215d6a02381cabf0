package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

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

  @Test
  void shouldAgeInputUntilTheSocketsAreDrained() {
    tickAfter(10 * SECOND);
    for (int i = 1; i < 5; i++) {
      tickAfter(200 * MILLI);
      assertThat(watch.waitedNanos(now)).isEqualTo(10 * SECOND + i * 200L * MILLI);
    }
    tickAfter(200 * MILLI);
    assertThat(watch.waitedNanos(now)).isZero();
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
