package io.phial.core.phi;

import static io.phial.core.phi.Trace.MILLI;
import static io.phial.core.phi.Trace.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PhiBetweenBeatsTest {
  private static final int BEATS = 40_000;
  private static final int GAPS = 20_000;
  private static final double LOSS = 0.1;

  private final PhiOptions options = PhiOptions.defaults();
  private final CohortStatistics cohort = new CohortStatistics(options);
  private final CalibratedModel model = new CalibratedModel(options, cohort);
  private final long[] state = new long[ArrivalModel.WORDS];

  /** Simulates a client with 10 % loss and a few milliseconds of jitter. */
  private long losing(double lateMillis) {
    SplittableRandom random = new SplittableRandom(5);
    model.start(state, 0, SECOND, 0);
    int last = 0;
    long now = 0;
    for (int n = 1; n <= BEATS; n++) {
      if (random.nextDouble() >= LOSS) {
        now = n * SECOND + (long) (random.nextDouble() * lateMillis * MILLI);
        model.onArrival(state, 0, now, n - last, model.phi(state, 0, now) < options.learnPhi());
        last = n;
      }
    }
    cohort.refresh();
    return now;
  }

  /** Returns the deadlines, in intervals, of gaps that differ only in their start time. */
  private double[] deadlines(long from, double threshold) {
    double[] deadlines = new double[GAPS];
    for (int n = 0; n < GAPS; n++) {
      state[0] = from + n * SECOND;
      deadlines[n] = (model.deadlineNanos(state, 0, threshold) - state[0]) / (double) SECOND;
    }
    return deadlines;
  }

  @Test
  void shouldMeetAThresholdBetweenTwoLevelsOnAverage() {
    long now = losing(5);
    for (double threshold : new double[] {1.1, 1.3, 1.5, 1.8}) {
      double mistaken = 0;
      for (double deadline : deadlines(now, threshold)) {
        // Late enough for the beats that are due, and no later than that.
        assertThat(deadline % 1).isBetween(0.002, 0.1);
        mistaken += Math.pow(LOSS, Math.floor(deadline)) / GAPS;
      }
      assertThat(mistaken * Math.pow(10, threshold)).isCloseTo(1, within(0.15));
    }
  }

  @Test
  void shouldAnswerTheSameForAllOfAGap() {
    long now = losing(5);
    assertThat(model.deadlineNanos(state, 0, 1.5)).isEqualTo(model.deadlineNanos(state, 0, 1.5));
    double before = 0;
    for (long silence = 0; silence < 8 * SECOND; silence += MILLI) {
      double phi = model.phi(state, 0, now + silence);
      assertThat(phi).isBetween(before - 1e-12, before + 1);
      before = phi;
    }
  }

  @Test
  void shouldDrawNothingWhereBeatsAreLateByHalfAnInterval() {
    long now = losing(900);
    double[] deadlines = deadlines(now, 1.5);
    for (double deadline : deadlines) {
      assertThat(deadline).isEqualTo(deadlines[0]);
    }
  }
}
