package io.phial.core.registry;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.registry.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Tests a shard's verdicts while other nodes are unreachable. */
class PartitionVisibilityTest {
  private static final long SETTLE = 10 * SECOND;

  private final ShardFixture f = new ShardFixture();

  private int beating(String id, int session) {
    int row = f.register(ShardFixture.udp(id, session));
    f.beat(row, 1, 30, SECOND);
    return row;
  }

  @Test
  void shouldHoldTheSilentSinceACutToBeOutOfSight() {
    int row = beating("a", 77);
    f.shard.onCut(f.now + SECOND / 2);
    f.pass(60 * SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.last().reason()).contains("no beat received since");
    assertThat(f.shard.isOutOfSight(row)).isTrue();
    assertThat(f.shard.snapshot(row, f.now).reason()).contains("no beat received since");
  }

  @Test
  void shouldJudgeWhoWasHeardSinceTheCutAsEver() {
    int row = beating("a", 77);
    f.shard.onCut(f.now);
    f.beat(row, 31, 1, SECOND);
    long last = f.now;
    assertThat(f.shard.isOutOfSight(row)).isFalse();
    f.pass(20 * SECOND);
    assertThat(f.verdicts("a")).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.last().atNanos() - last).isLessThan(10 * SECOND);
    assertThat(f.last().reason()).doesNotContain("no beat received since");
  }

  @Test
  void shouldGiveTheSilentOneMoreIntervalAfterTheCutIsMended() {
    long[] deadNanos = new long[2];
    for (int mended = 0; mended < 2; mended++) {
      ShardFixture own = new ShardFixture();
      own.beat(own.register(ShardFixture.udp("a", 77)), 1, 30, SECOND);
      long last = own.now;
      own.shard.onCut(own.now + SECOND / 2);
      own.pass(2 * SECOND);
      if (mended == 1) {
        own.shard.onMended(SETTLE, true, own.now);
      }
      own.pass(60 * SECOND);
      assertThat(own.last().to()).isEqualTo(DEAD);
      deadNanos[mended] = own.last().atNanos() - last;
    }
    assertThat(deadNanos[1] - deadNanos[0]).isBetween(SECOND * 9 / 10, SECOND * 11 / 10);
  }

  @Test
  void shouldKeepADeathPartialUntilTheCutHasSettled() {
    int row = beating("a", 77);
    f.shard.onCut(f.now + SECOND / 2);
    f.pass(5 * SECOND);
    f.shard.onMended(SETTLE, true, f.now);
    f.pass(SETTLE - SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.shard.isOutOfSight(row)).isTrue();
    f.pass(2 * SECOND);
    assertThat(f.shard.isOutOfSight(row)).isFalse();
  }

  @Test
  void shouldStayOutOfSightWhileAnotherNodeIsAway() {
    int row = beating("a", 77);
    f.shard.onCut(f.now + SECOND / 2);
    f.pass(SECOND);
    f.shard.onMended(SETTLE, false, f.now);
    assertThat(f.shard.isOutOfSight(row)).isTrue();
    f.pass(SETTLE);
    assertThat(f.verdicts("a")).doesNotContain(DEAD);
  }

  @Test
  void shouldKeepTheDeathOfTheTakenOverPartialAfterTheCutIsMended() {
    ClientRecord record = new ClientRecord(ShardFixture.udp("a", 77), "n4", ALIVE, 0, new byte[0]);
    f.shard.onCut(f.now);
    int row = f.shard.restore(record, 0, f.now, 0);
    f.pass(9 * SECOND);
    assertThat(f.verdicts("a")).containsExactly(UNKNOWN, SUSPECT);
    f.shard.onMended(SETTLE, true, f.now);
    f.pass(SETTLE + 6 * SECOND);
    assertThat(f.shard.isOutOfSight(row)).isTrue();
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @Test
  void shouldKeepTheDeathOfTheDisconnectedPartialUntilTheCutHasSettled() {
    int row = f.register(ShardFixture.tcp("b", false, SECOND));
    f.beat(row, -1, 30, SECOND);
    f.shard.onCut(f.now + SECOND / 2);
    f.pass(SECOND);
    f.shard.onClosed(row, f.now);
    assertThat(f.last().to()).isEqualTo(SUSPECT);
    f.shard.onMended(SETTLE, true, f.now);
    f.pass(SETTLE - SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.shard.isOutOfSight(row)).isTrue();
  }

  @Test
  void shouldHoldDelayedDeathsOnlyWhileAReturnedNodeRejoins() {
    for (int n = 0; n < 60; n++) {
      f.register(ShardFixture.udp("c" + n, 100 + n));
    }
    f.pass(SECOND / 2);
    f.shard.onCut(f.now);
    f.pass(30 * SECOND);
    int dead = f.shard.count(DEAD);
    assertThat(dead).isBetween(1, 40);

    f.shard.onMended(SETTLE, true, f.now);
    f.pass(SETTLE - SECOND);
    assertThat(f.shard.count(DEAD)).isEqualTo(dead);

    // A node that keeps crashing must not hide them.
    for (int i = 0; i < 60; i++) {
      f.shard.onCut(f.now);
      f.pass(2 * SECOND);
      f.shard.onMended(SETTLE, true, f.now);
      f.pass(2 * SECOND);
    }
    assertThat(f.shard.count(DEAD)).isEqualTo(60);
  }

  @Test
  void shouldHoldDelayedDeathsOfTheDisconnectedToo() {
    int[] rows = new int[60];
    Arrays.setAll(rows, n -> f.register(ShardFixture.tcp("c" + n, false, 60 * SECOND)));
    f.pass(SECOND);
    f.shard.onCut(f.now);
    Arrays.stream(rows).forEach(row -> f.shard.onClosed(row, f.now));
    f.pass(40 * SECOND);
    int dead = f.shard.count(DEAD);
    assertThat(dead).isBetween(1, 50);

    f.shard.onMended(SETTLE, true, f.now);
    f.pass(SETTLE - SECOND);
    assertThat(f.shard.count(DEAD)).isEqualTo(dead);
    f.pass(90 * SECOND);
    assertThat(f.shard.count(DEAD)).isEqualTo(60);
  }

  @Test
  void shouldForgetAShortDoubtAboutANode() {
    int row = beating("a", 77);
    f.shard.onCut(f.now + SECOND / 2);
    f.shard.onMended(0, true, f.now + SECOND / 2);
    assertThat(f.shard.isOutOfSight(row)).isFalse();
    f.pass(30 * SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @Test
  void shouldCountTheCutOnTheShardsOwnTime() {
    int row = beating("a", 77);
    f.stall(20 * SECOND);
    f.shard.onCut(f.now);
    f.pass(5 * SECOND);
    f.shard.onBeat(row, 60, f.now);
    f.stall(20 * SECOND);
    f.pass(SECOND);
    assertThat(f.shard.isOutOfSight(row)).isFalse();
  }
}
