package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests replayed beats and legitimate client behaviour that resembles them. */
class ReplayTest {
  private final ShardFixture f = new ShardFixture();
  private final int row = f.register(ShardFixture.udp("a", 77));

  @Test
  void shouldRefuseWhatWasRecordedHoweverLongAgo() {
    int next = 1;
    for (int beats : new int[] {20, 4_096, 4_200, 30_000, 21_684}) {
      next = f.beat(row, next, beats, SECOND);
      for (int old = 1; old < next; old += 997) {
        assertThat(f.shard.onBeat(row, old, f.now)).as(old + " after " + next).isFalse();
      }
      f.shard.onGoodbye(row, next - 1, f.now);
    }
    assertThat(next).isEqualTo(60_001);
    assertThat(f.shard.repeated()).isGreaterThan(100);
    assertThat(f.verdicts("a")).containsExactly(Verdict.ALIVE);
  }

  @Test
  void shouldNotHideADeath() {
    int next = f.beat(row, 1, 10_000, SECOND);
    for (int old = 1; old < next; old += 500) {
      f.pass(SECOND);
      f.shard.onBeat(row, old, f.now);
    }
    assertThat(f.verdicts("a")).containsExactly(Verdict.ALIVE, Verdict.SUSPECT, Verdict.DEAD);
    assertThat(f.shard.isLost(row, 500))
        .as("a client that resets its counter must register")
        .isTrue();
  }

  @Test
  void shouldHearAClientForEverThatHearsNobody() {
    f.beat(row, 1, 200_000, SECOND);
    assertThat(f.verdicts("a")).containsExactly(Verdict.ALIVE);
    assertThat(f.shard.repeated()).isZero();
  }

  @Test
  void shouldHearItThoughBeatsAreLostAndOvertaken() {
    SplittableRandom random = new SplittableRandom(5);
    for (int sent = 1; sent < 200_000; sent++) {
      f.pass(SECOND);
      if (random.nextInt(10) == 0) {
        continue;
      }
      f.shard.onBeat(row, sent & 0xFFFF, f.now);
      f.shard.onBeat(row, sent - 1 & 0xFFFF, f.now);
    }
    assertThat(f.verdicts("a")).doesNotContain(Verdict.DEAD);
    assertThat(f.shard.snapshot(row, f.now).lossRate()).isBetween(0.05, 0.2);
  }

  @Test
  void shouldHearItAfterATakeoverWhateverItsCounter() {
    for (int counter : new int[] {1, 4_000, 20_000, 40_000, 65_535}) {
      ShardFixture g = new ShardFixture();
      int there = g.shard.restore(f.shard.record(row, "n1", f.now, 0), 0, g.now, 0);
      assertThat(g.shard.isSessionUsed(there)).isTrue();
      assertThat(g.shard.onBeat(there, counter, g.now)).isTrue();
      assertThat(g.shard.onBeat(there, counter, g.now)).isFalse();
      g.beat(there, counter + 1, 100, SECOND);
      assertThat(g.verdicts("a")).containsExactly(Verdict.UNKNOWN, Verdict.ALIVE);
      assertThat(g.shard.snapshot(there, g.now).lossRate()).isLessThan(0.01);
    }
  }
}
