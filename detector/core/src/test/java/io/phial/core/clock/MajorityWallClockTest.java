package io.phial.core.clock;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MajorityWallClockTest {
  private static final long NOON = 1_800_000_000_000L;
  private static final long TOMORROW = NOON + 86_400_000;

  private final MajorityWallClock clock = new MajorityWallClock(NOON, 0);

  private void answer(long ownMillis, String node, long millis, long askedNanos, long nowNanos) {
    clock.onAnswer(node, millis, 60_000, askedNanos, nowNanos);
    clock.onTick(ownMillis, nowNanos);
  }

  @Test
  void shouldFollowTheOthersIfMostNodesAgree() {
    answer(TOMORROW, "n2", NOON, 0, 0);

    answer(TOMORROW, "n3", NOON, 0, 0);
    assertThat(clock.millis(TOMORROW + 3_000, 3 * SECOND)).isEqualTo(NOON + 3_000);
    assertThat(clock.millis(NOON + 4_000, 0)).as("nearly right").isEqualTo(NOON + 4_000);
  }

  @Test
  void shouldPreferOfTwoClocksTheOneThatHasRunForLongerWithoutAStep() {
    answer(NOON + 100_000, "n2", TOMORROW, 100 * SECOND, 100 * SECOND);
    assertThat(clock.millis(NOON + 100_000, 100 * SECOND)).isEqualTo(NOON + 100_000);
    clock.onTick(NOON, 100 * SECOND);
    assertThat(clock.millis(NOON, 100 * SECOND)).isEqualTo(TOMORROW);
  }

  @Test
  void shouldFollowAStepOfAllClocksAtTheFirstNewAnswer() {
    answer(TOMORROW, "n2", NOON, 0, 0);
    answer(TOMORROW, "n3", NOON, 0, 0);
    answer(TOMORROW, "n2", TOMORROW, SECOND, SECOND);

    assertThat(clock.millis(TOMORROW, SECOND)).isEqualTo(TOMORROW);
  }

  @Test
  void shouldIgnoreAnswersThatWaitedWhileThisNodeStoodStill() {
    answer(TOMORROW, "n2", NOON, 0, 30 * SECOND);
    answer(TOMORROW, "n3", NOON, 0, 30 * SECOND);

    assertThat(clock.millis(NOON + 30_000, 30 * SECOND)).isEqualTo(NOON + 30_000);
  }

  @Test
  void shouldCorrectTheTimeFromASlowAnswerWithAFastOne() {
    answer(TOMORROW + 1_200, "n2", NOON, 0, 1_200 * MILLI);
    answer(TOMORROW + 2_000, "n2", NOON + 2_000, 2 * SECOND, 2 * SECOND);

    assertThat(clock.millis(TOMORROW + 2_000, 2 * SECOND)).isEqualTo(NOON + 2_000);
  }

  @Test
  void shouldKeepTheTimeFromAFastAnswerAfterASlowOne() {
    answer(TOMORROW, "n2", NOON, 0, 0);
    answer(TOMORROW + 2_000, "n2", NOON + 1_000, SECOND, 2 * SECOND);

    assertThat(clock.millis(TOMORROW + 2_000, 2 * SECOND)).isEqualTo(NOON + 2_000);
  }

  @Test
  void shouldNotBeOutvotedForEverByNodesThatAreGone() {
    answer(TOMORROW, "n2", NOON, 0, 0);
    answer(TOMORROW, "n3", NOON, 0, 0);
    clock.onTick(TOMORROW, 601 * SECOND);

    assertThat(clock.millis(TOMORROW, 601 * SECOND)).isEqualTo(TOMORROW);
  }
}
