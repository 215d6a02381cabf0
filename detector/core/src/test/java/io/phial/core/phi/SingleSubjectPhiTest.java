package io.phial.core.phi;

import static io.phial.core.phi.Trace.MILLI;
import static io.phial.core.phi.Trace.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SingleSubjectPhiTest {
  private static final long INTERVAL = 250 * MILLI;
  private final SingleSubjectPhi estimate =
      new SingleSubjectPhi(PhiOptions.defaults(), INTERVAL, 7);

  private long beats(long from, int sequence, int count) {
    long now = from;
    for (int n = 0; n < count; n++) {
      now += INTERVAL + (n % 3 - 1) * MILLI;
      estimate.onBeat(sequence + n, now, true);
    }
    return now;
  }

  @Test
  void shouldSuspectFromTheStart() {
    assertThat(estimate.lastArrivalNanos()).isEqualTo(7);
    assertThat(estimate.deadlineNanos(3)).isBetween(7 + INTERVAL, 7 + 6 * INTERVAL);
  }

  @Test
  void shouldIgnoreRepeatsAndOlderBeats() {
    long now = beats(7, 100, 50);
    estimate.onBeat(149, now + INTERVAL, true);
    estimate.onBeat(3, now + INTERVAL, true);
    assertThat(estimate.lastArrivalNanos()).isEqualTo(now);
  }

  @Test
  void shouldTellMissedBeatsAndLoss() {
    long now = beats(7, 1, 200);
    assertThat(estimate.beatsMissed(now + INTERVAL / 2)).isZero();
    assertThat(estimate.beatsMissed(now + 3 * INTERVAL + INTERVAL / 2)).isEqualTo(3);
    assertThat(estimate.lossRate()).isZero();
    estimate.onBeat(202, now + 2 * INTERVAL, true);
    assertThat(estimate.lossRate()).isBetween(0.004, 0.006);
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
        estimate.onBeat(n, now, estimate.phi(now) < 3);
      }
    }
  }

  /** The fast paths must match a model that processes every beat in full. */
  @Test
  void shouldSayWhatItsModelSays() {
    PhiOptions options = PhiOptions.defaults();
    CalibratedModel model = new CalibratedModel(options, new CohortStatistics(options));
    long[] state = new long[ArrivalModel.WORDS];
    model.start(state, 0, INTERVAL, 7);
    SplittableRandom random = new SplittableRandom(5);
    long stalled = 0;
    int last = 0;
    for (int n = 1; n <= 200_000; n++) {
      if (random.nextInt(20_000) == 0) {
        continue;
      }
      if (random.nextInt(5_000) == 0) {
        long stall = random.nextLong(30 * SECOND);
        estimate.shift(stall);
        stalled += stall;
      }
      long now = n * INTERVAL + (long) (-2 * MILLI * Math.log(1 - random.nextDouble()));
      if (random.nextInt(20_000) == 0) {
        estimate.onQueuedBeat(n, now + stalled);
        model.onQueued(state, 0, now, 0);
      } else {
        boolean learn = random.nextInt(20_000) > 0;
        estimate.onBeat(n, now + stalled, learn);
        model.onArrival(state, 0, now, last == 0 ? 0 : n - last, learn);
      }
      last = n;
      long asked = now + random.nextLong(4 * INTERVAL);
      assertThat(estimate.phi(asked + stalled)).isEqualTo(model.phi(state, 0, asked));
      assertThat(estimate.deadlineNanos(4)).isEqualTo(model.deadlineNanos(state, 0, 4) + stalled);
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
    estimate.onBeat(1, now + INTERVAL, true);
    assertThat(estimate.lastArrivalNanos()).isEqualTo(now + INTERVAL);
  }
}
