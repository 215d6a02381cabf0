package io.phial.core.memory;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MajorityClockTest {
  private static final long NOON = 1_800_000_000_000L;
  private static final long TOMORROW = NOON + 86_400_000;

  private final MajorityClock clock = new MajorityClock();

  @Test
  void shouldFollowTheOthersIfMostNodesAgree() {
    clock.onAnswer("n2", NOON, 0, 0);
    assertThat(clock.millis(TOMORROW, 0)).as("one against one").isEqualTo(TOMORROW);

    clock.onAnswer("n3", NOON, 0, 0);
    assertThat(clock.millis(TOMORROW + 3_000, 3 * SECOND)).isEqualTo(NOON + 3_000);
    assertThat(clock.millis(NOON + 4_000, 0)).as("nearly right").isEqualTo(NOON + 4_000);
  }

  @Test
  void shouldKeepItsOwnTimeIfTheOthersDisagree() {
    clock.onAnswer("n2", NOON, 0, 0);
    clock.onAnswer("n3", TOMORROW, 0, 0);

    assertThat(clock.millis(NOON + 60_000, 0)).isEqualTo(NOON + 60_000);
  }

  @Test
  void shouldFollowAStepOfAllClocksAtTheFirstNewAnswer() {
    clock.onAnswer("n2", NOON, 0, 0);
    clock.onAnswer("n3", NOON, 0, 0);
    clock.onAnswer("n2", TOMORROW, SECOND, SECOND);

    assertThat(clock.millis(TOMORROW, SECOND)).isEqualTo(TOMORROW);
  }

  @Test
  void shouldIgnoreAnswersThatWaitedWhileThisNodeStoodStill() {
    clock.onAnswer("n2", NOON, 0, 30 * SECOND);
    clock.onAnswer("n3", NOON, 0, 30 * SECOND);

    assertThat(clock.millis(NOON + 30_000, 30 * SECOND)).isEqualTo(NOON + 30_000);
  }

  @Test
  void shouldNotBeOutvotedForEverByNodesThatAreGone() {
    clock.onAnswer("n2", NOON, 0, 0);
    clock.onAnswer("n3", NOON, 0, 0);
    clock.onTick(601 * SECOND);

    assertThat(clock.millis(TOMORROW, 601 * SECOND)).isEqualTo(TOMORROW);
  }
}
