package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.demo.Scoreboard.Alarm;
import io.phial.demo.Scoreboard.Score;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ScoreboardTest {
  private final Scoreboard board = new Scoreboard(Duration.ofSeconds(1));

  @BeforeEach
  void beatOnce() {
    board.add("a");
    board.onBeat("a", 1_000);
  }

  private void verdict(String to, long atMillis) {
    board.onVerdict(new VerdictEvent(atMillis, VerdictEvent.CLIENT, "a", "", to, "", "n1"));
  }

  @Test
  void shouldCountOnlyGapsOverThreeIntervalsAgainstTheTimeout() {
    board.onBeat("a", 4_000);
    board.onBeat("a", 7_001);
    assertThat(board.total(8_000).scores()).containsEntry(Alarm.TIMEOUT, new Score(1, 0, 0, 0));
  }

  @Test
  void shouldCountAFalseDeathOnceWhenEveryNodePrintsIt() {
    for (int node = 0; node < 3; node++) {
      verdict("SUSPECT", 2_000);
      verdict("DEAD", 2_000);
    }
    verdict("ALIVE", 3_000);
    verdict("DEAD", 2_000);
    assertThat(board.total(3_000).scores()).containsEntry(Alarm.DEAD, new Score(1, 0, 0, 0));
  }

  @Test
  void shouldTimeBothFromTheFaultUntilTheClientBeatsAgain() {
    board.setDown("a", true, 1_500);
    board.setDown("a", true, 2_000);
    board.setDown("a", false, 6_000);
    verdict("DEAD", 6_500);
    board.onBeat("a", 7_000);
    verdict("ALIVE", 7_010);
    verdict("DEAD", 9_000);
    assertThat(board.total(9_000).outages()).isOne();
    assertThat(board.total(9_000).scores())
        .containsEntry(Alarm.TIMEOUT, new Score(0, 1, 2_500, 0))
        .containsEntry(Alarm.DEAD, new Score(1, 1, 5_000, 1));
  }

  @Test
  void shouldNotBlameTheTimeoutWhileNoNodeRuns() {
    board.suspendTimeouts();
    assertThat(board.total(60_000).scores()).containsEntry(Alarm.TIMEOUT, Score.ZERO);
  }
}
