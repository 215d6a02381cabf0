package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.MILLI;
import static io.phial.core.registry.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import org.junit.jupiter.api.Test;

class JobTest {
  private static final long DAY = 86_400 * SECOND;
  private static final long EPOCH = 1_800_000_000_000L;
  private final ShardFixture f = new ShardFixture();

  private static ClientSpec job(String id) {
    return ShardFixture.tcp(id, false, 60 * SECOND).withGrace(20 * SECOND);
  }

  private void assertAllDieIn(long nanos) {
    f.pass(nanos - MILLI);
    assertThat(f.shard.count(Verdict.DEAD)).isZero();
    f.pass(50 * MILLI);
    assertThat(f.shard.count(Verdict.DEAD)).isPositive().isEqualTo(f.shard.size());
  }

  private int restore(ClientSpec spec, long agoNanos) throws Exception {
    ClientRecord record =
        new ClientRecord(spec, "n1", Verdict.ALIVE, EPOCH - agoNanos / MILLI, new byte[0]);
    return f.shard.restore(
        ClientRecordCodec.decode(ClientRecordCodec.encode(record)), 5 * SECOND, f.now, EPOCH);
  }

  @Test
  void shouldKeepTheDeadlineWhenManyJobsDisconnectTogether() {
    for (int i = 0; i < 200; i++) {
      f.shard.onClosed(f.register(job("j" + i)), f.now);
    }
    assertAllDieIn(80 * SECOND);
    assertThat(f.last().reason()).endsWith("a 1m interval with a grace of 20s");
  }

  @Test
  void shouldNotLearnFromFrequentBeats() {
    f.beat(f.register(job("j")), -1, 100, SECOND);
    assertAllDieIn(80 * SECOND);
  }

  @Test
  void shouldAddTheGraceToALearnedInterval() {
    f.beat(f.register(job("j").withProfile("", 0)), -1, 20, SECOND);
    assertAllDieIn(21 * SECOND);
  }

  @Test
  void shouldKeepTheScheduleWhenAJobRegistersWithoutOne() {
    f.register(job("j"));
    f.pass(SECOND);
    f.register(ShardFixture.tcp("j", false, 0));
    assertAllDieIn(80 * SECOND);
  }

  @Test
  void shouldCountFromTheEndOfAnAnnouncedSilence() {
    f.shard.onQuiet(f.register(job("j")), -1, f.now + 100 * SECOND, f.now);
    assertAllDieIn(180 * SECOND);
  }

  @Test
  void shouldKeepTheDeadlineAfterAStall() {
    f.register(job("j"));
    f.stall(30 * SECOND);
    assertAllDieIn(50 * SECOND);
  }

  @Test
  void shouldWaitForABeatWhenTheDeadlinePassedDuringAStall() {
    f.register(job("j"));
    f.stall(90 * SECOND);
    f.pass(10 * SECOND);
    assertThat(f.verdicts("j")).containsExactly(Verdict.ALIVE);
  }

  @Test
  void shouldKeepAMonthlyDeadlineAcrossATakeoverAndStayListed() throws Exception {
    int row = restore(job("j").withProfile("", 31 * DAY), 31 * DAY);
    assertThat(f.shard.verdict(row)).isEqualTo(Verdict.ALIVE);
    assertThat(f.shard.record(row, "n2", f.now, EPOCH).lastSeenEpochMillis())
        .isEqualTo(EPOCH - 31 * DAY / MILLI);
    assertAllDieIn(20 * SECOND);
    assertThat(f.shard.isOutOfSight(row)).isFalse();
    f.pass(700 * SECOND);
    assertThat(f.shard.size()).isOne();
  }

  @Test
  void shouldWithdrawADeathWhenANewerRecordArrives() throws Exception {
    restore(job("j"), DAY);
    assertAllDieIn(63 * SECOND);
    restore(job("j"), 10 * SECOND);
    restore(job("j"), DAY);
    assertThat(f.last().to()).isEqualTo(Verdict.ALIVE);
    assertAllDieIn(70 * SECOND);
  }

  @Test
  void shouldKeepTheScheduleWhenTheRowMoves() {
    for (int i = 0; i < 20_000; i++) {
      f.register(ShardFixture.udp("c" + i, i + 1));
    }
    int row = f.register(job("j"));
    for (int i = 0; i < row; i++) {
      if (i % 4096 == 0) {
        f.register(job("c" + i));
      } else {
        f.shard.drop(i);
      }
    }
    assertAllDieIn(80 * SECOND);
    assertThat(f.shard.rowOf("j")).isLessThan(row);
  }

  @Test
  void shouldForgetTheIntervalOfARetiredJob() {
    f.shard.onGoodbye(f.register(job("j").withProfile("", DAY)), f.now);
    int back = f.register(ShardFixture.tcp("j", false, 0));
    int fresh = f.register(ShardFixture.tcp("new", false, 0));
    assertThat(f.shard.spec(back).intervalNanos()).isEqualTo(f.shard.spec(fresh).intervalNanos());
  }
}
