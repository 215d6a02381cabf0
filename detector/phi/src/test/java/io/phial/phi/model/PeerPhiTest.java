package io.phial.phi.model;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PeerPhiTest {
  private static final long INTERVAL = 250 * MILLI;
  private final PeerPhi estimate = new PeerPhi(INTERVAL, 7);

  private long beats(long from, int sequence, int count) {
    long now = from;
    for (int n = 0; n < count; n++) {
      now += INTERVAL + (n % 3 - 1) * MILLI;
      estimate.onBeat(sequence + n, now);
    }
    return now;
  }

  @Test
  void shouldSuspectFromTheStart() {
    assertThat(estimate.lastArrivalNanos()).isEqualTo(7);
    assertThat(estimate.deadlineNanos(3)).isBetween(7 + INTERVAL, 7 + 2 * INTERVAL);
  }

  @Test
  void shouldIgnoreRepeatsAndOlderBeats() {
    long now = beats(7, 100, 50);
    estimate.onBeat(149, now + INTERVAL);
    estimate.onBeat(3, now + INTERVAL);
    assertThat(estimate.lastArrivalNanos()).isEqualTo(now);
  }

  @Test
  void shouldMoveTheScheduleByAnOwnStall() {
    long now = beats(7, 1, 200);
    long deadline = estimate.deadlineNanos(3);
    estimate.shift(5 * SECOND);
    assertThat(estimate.deadlineNanos(3)).isEqualTo(deadline + 5 * SECOND);
    assertThat(estimate.phi(now + 5 * SECOND)).isZero();
  }

  @Test
  void shouldSayTheSameOfASilenceAfterAnOwnStall() {
    SplittableRandom random = new SplittableRandom(9);
    long stalled = 7;
    for (int n = 1; n < 5_000; n++) {
      long now = stalled + n * INTERVAL + random.nextLong(5 * MILLI);
      if (random.nextInt(10) == 0) {
        long stall = random.nextLong(30 * SECOND);
        double before = estimate.phi(now);
        long deadline = estimate.deadlineNanos(4);
        estimate.shift(stall);
        stalled += stall;
        assertThat(estimate.phi(now + stall)).isEqualTo(before);
        assertThat(estimate.deadlineNanos(4)).isEqualTo(deadline + stall);
      } else {
        estimate.onBeat(n, now);
      }
    }
  }

  @Test
  void shouldDetectALanNodeWithinThreeIntervals() {
    long now = beats(7, 1, 40);
    assertThat(estimate.deadlineNanos(3) - now).isLessThan(3 * INTERVAL);
    assertThat(estimate.deadlineNanos(8) - now).isLessThan(12 * INTERVAL);
  }

  @Test
  void shouldForgetTheOldIncarnation() {
    long now = beats(7, 1_000, 50);
    estimate.restart(INTERVAL, now);
    estimate.onBeat(1, now + INTERVAL);
    assertThat(estimate.lastArrivalNanos()).isEqualTo(now + INTERVAL);
  }
}
