package io.phial.core.phi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnsteadyClientsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int CLIENTS = 30;
  private static final int STALL_BEATS = 10;

  private final PhiOptions options = PhiOptions.defaults();
  private final CalibratedModel model = new CalibratedModel(options, new CohortStatistics(options));
  private final long[] state = new long[CLIENTS * ArrivalModel.WORDS];
  private final int[] missing = new int[CLIENTS];
  private final SplittableRandom random = new SplittableRandom(1);
  private long now;

  UnsteadyClientsTest() {
    IntStream.range(0, CLIENTS).forEach(c -> model.start(state, at(c), SECOND, now));
  }

  @Test
  void shouldSeparateNobodyWhenStallsHitAllClientsAlike() {
    for (int n = 0; n < 10; n++) {
      run(2_000, c -> random.nextInt(200) == 0);
      assertThat(unsteady()).isEmpty();
    }
    assertThat(allowedSeconds(1)).isGreaterThan(STALL_BEATS);
  }

  @Test
  void shouldGiveOnlyTheStallingClientTimeForItsStalls() {
    run(1_000, c -> c == 0 && random.nextInt(50) == 0);
    assertThat(unsteady()).containsExactly(0);
    assertThat(allowedSeconds(0)).isGreaterThan(STALL_BEATS);
    assertThat(allowedSeconds(1)).isLessThan(3);
  }

  @Test
  void shouldNotSeparateAClientForTwoStallsBecauseAnotherIsSick() {
    run(1_000, c -> c == 0 && random.nextInt(50) == 0);
    for (int n = 0; n < 2; n++) {
      missing[1] = STALL_BEATS;
      run(300, c -> c == 0 && random.nextInt(50) == 0);
    }
    assertThat(unsteady()).containsExactly(0);
  }

  @Test
  void shouldFindTheStallingClientAfterAStallOfAllClients() {
    run(300, c -> false);
    Arrays.fill(missing, STALL_BEATS);
    run(1_000, c -> c == 0 && random.nextInt(50) == 0);
    assertThat(unsteady()).containsExactly(0);
  }

  @Test
  void shouldJudgeAClientAsSteadyAgainWhenItHasRecovered() {
    run(1_000, c -> c == 0 && random.nextInt(50) == 0);
    run(EstimateLayout.UNSTEADY_BEATS - 1_000, c -> false);
    assertThat(unsteady()).containsExactly(0);
    run(1_020, c -> false);
    assertThat(unsteady()).isEmpty();
  }

  @Test
  void shouldKeepAClientUnsteadyAcrossATakeover() {
    run(1_000, c -> c == 0 && random.nextInt(50) == 0);
    model.restore(state, at(1), model.exported(state, at(0)), now);
    assertThat(unsteady()).containsExactly(0, 1);
  }

  @Test
  void shouldForgetTheClientsWithTheOldestRunsWhenFull() {
    RecentRuns recent = new RecentRuns();
    RepeatedStalls cohort = new RepeatedStalls();
    RecentRuns.Run run = new RecentRuns.Run(0, 1, false, 1, 0);
    for (int id = 0; id < 100_000; id++) {
      recent.add(recent.client(id, cohort), run);
    }
    assertThat(recent.take(recent.client(0, cohort))).isEmpty();
    assertThat(recent.take(recent.client(99_999, cohort))).containsExactly(run);
    assertThat(recent.take(recent.client(99_998, new RepeatedStalls()))).isEmpty();
  }

  private void run(int seconds, IntPredicate beginsStall) {
    for (int n = 0; n < seconds; n++) {
      now += SECOND;
      for (int c = 0; c < CLIENTS; c++) {
        if (missing[c] > 0) {
          missing[c]--;
        } else {
          int sent = (int) ((now - model.lastArrivalNanos(state, at(c))) / SECOND);
          model.onArrival(state, at(c), now, sent, true);
          missing[c] = beginsStall.test(c) ? STALL_BEATS : 0;
        }
      }
    }
  }

  private int[] unsteady() {
    return IntStream.range(0, CLIENTS)
        .filter(c -> EstimateLayout.isUnsteady(state[at(c) + 3]))
        .toArray();
  }

  private double allowedSeconds(int client) {
    long lastNanos = model.lastArrivalNanos(state, at(client));
    return (double) (model.deadlineNanos(state, at(client), 4) - lastNanos) / SECOND;
  }

  private static int at(int client) {
    return client * ArrivalModel.WORDS;
  }
}
