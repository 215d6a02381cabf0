package io.phial.core.phi;

import static io.phial.core.phi.Trace.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

/** Each test has one trait of recorded networks that once broke the promise of phi 4. */
class RealNetworkTest {
  private static final double PHI = 4;
  private static final int CLIENTS = 20;

  private final PhiOptions options = PhiOptions.defaults().withLearnPhi(PHI);
  private final CohortStatistics cohort = new CohortStatistics(options);
  private final CalibratedModel model = new CalibratedModel(options, cohort);
  private final long[] state = new long[CLIENTS * ArrivalModel.WORDS];
  private final SplittableRandom random = new SplittableRandom(1);

  private void start(long intervalNanos) {
    for (int c = 0; c < CLIENTS; c++) {
      model.start(state, c * ArrivalModel.WORDS, intervalNanos, 0);
    }
  }

  /** Lets each client end this many gaps, and returns how many of them were suspected. */
  private int run(int rounds, IntToLongFunction gapNanosOfClient) {
    int mistakes = 0;
    for (int round = 0; round < rounds; round++) {
      for (int c = 0; c < CLIENTS; c++) {
        int at = c * ArrivalModel.WORDS;
        long now = model.lastArrivalNanos(state, at) + gapNanosOfClient.applyAsLong(c);
        boolean isSuspected = now - model.deadlineNanos(state, at, PHI) >= 0;
        model.onArrival(state, at, now, 0, !isSuspected);
        mistakes += isSuspected ? 1 : 0;
      }
    }
    return mistakes;
  }

  private long sentUntilOneArrives(double loss) {
    return random.nextDouble() < loss ? 1 + sentUntilOneArrives(loss) : 1;
  }

  private double allowedSeconds(int client) {
    int at = client * ArrivalModel.WORDS;
    return (model.deadlineNanos(state, at, PHI) - model.lastArrivalNanos(state, at)) / 1e9;
  }

  @Test
  void shouldWaitForBeatsThatReturnOffSchedule() {
    start(SECOND);
    IntToLongFunction gaps = c -> random.nextInt(1_000) == 0 ? 2_300_000_000L : SECOND;
    assertThat(run(20_000, gaps)).isLessThan(40);
    assertThat(allowedSeconds(0)).isBetween(2.3, 3.1);
  }

  @Test
  void shouldLearnStallsOfHundredsOfIntervals() {
    long interval = SECOND / 50;
    start(interval);
    IntToLongFunction gaps =
        c -> random.nextInt(1_000) == 0 ? random.nextLong(2 * SECOND, 4 * SECOND) : interval;
    run(5_000, gaps);
    assertThat(run(20_000, gaps)).isLessThan(3 * 40);
    assertThat(allowedSeconds(0)).isBetween(3.0, 5.0);
  }

  @Test
  void shouldNotLearnToWaitForClientsThatKeepGoingDownForAnHour() {
    start(SECOND);
    run(10_000, c -> random.nextInt(200) == 0 ? 3_600 * SECOND : SECOND);
    assertThat(allowedSeconds(0)).isLessThan(400);
  }

  @Test
  void shouldBelieveAFewLongRunsInAYoungCohort() {
    start(SECOND);
    int[] beats = new int[1];
    run(200, c -> (++beats[0] % 1_000 == 0 ? 10 : sentUntilOneArrives(0.1)) * SECOND);
    cohort.refresh();
    assertThat(allowedSeconds(0)).isGreaterThanOrEqualTo(10);
  }

  @Test
  void shouldKeepItsHistoryWhenOneClientChangesItsRhythm() {
    start(SECOND);
    run(3_000, c -> random.nextInt(14) == 0 ? 2 * SECOND : SECOND);
    int at = 0;
    for (int n = 0; n < 100; n++) {
      long now = model.lastArrivalNanos(state, at) + (2 + n % 2) * SECOND;
      model.onArrival(state, at, now, 1, true);
    }
    assertThat(cohort.alarms()).isZero();
  }

  @Test
  void shouldKeepItsHistoryWhenAllClientsLoseBeatsAgainAndAgain() {
    start(SECOND);
    for (int handover = 0; handover < 30; handover++) {
      run(150, c -> SECOND);
      run(1, c -> 3 * SECOND);
    }
    assertThat(cohort.alarms()).isBetween(1L, 3L);
  }
}
