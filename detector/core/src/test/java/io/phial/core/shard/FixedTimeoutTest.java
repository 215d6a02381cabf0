package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A service with a grace is DEAD after its interval plus that grace, whatever phi says. */
class FixedTimeoutTest {
  private final ShardFixture f = new ShardFixture();

  private int register(long intervalNanos) {
    return f.register(ShardFixture.tcp("a", false, intervalNanos).withGrace(20 * SECOND));
  }

  private void assertDiesIn(long nanos) {
    f.pass(nanos - MILLI);
    assertThat(f.last().to()).isEqualTo(Verdict.SUSPECT);
    f.pass(50 * MILLI);
    assertThat(f.last().to()).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldIgnoreAClosedConnection() {
    f.shard.onClosed(register(60 * SECOND), f.now);
    assertDiesIn(80 * SECOND);
    assertThat(f.last().reason()).endsWith("a 1m interval with a grace of 20s");
  }

  @Test
  void shouldLearnNeitherFromFrequentNorFromRareBeats() {
    int row = register(5 * SECOND);
    f.beat(row, -1, 100, SECOND);
    f.beat(row, -1, 30, 12 * SECOND);
    assertDiesIn(25 * SECOND);
  }

  @Test
  void shouldAddTheGraceToALearnedInterval() {
    f.beat(register(0), -1, 20, SECOND);
    assertDiesIn(21 * SECOND);
  }

  @Test
  void shouldCountFromTheEndOfAnAnnouncedSilence() {
    f.shard.onQuiet(register(60 * SECOND), -1, f.now + 100 * SECOND, f.now);
    assertDiesIn(180 * SECOND);
  }

  @Test
  void shouldHaveOnlyAnEarlyBeatSaved() {
    List<String> unsaved = new ArrayList<>();
    int row = register(60 * SECOND);
    f.beat(row, -1, 2, 60 * SECOND);
    f.shard.takeEarly(unsaved::add);
    assertThat(unsaved).isEmpty();
    f.beat(row, -1, 1, 30 * SECOND);
    f.shard.takeEarly(unsaved::add);
    assertThat(unsaved).containsExactly("a");
  }
}
