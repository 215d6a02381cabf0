package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The deadlines of jobs. */
class JobTest {
  private static final long DAY = 86_400 * SECOND;
  private static final long EPOCH = 1_800_000_000_000L;
  private final ShardFixture f = new ShardFixture();

  private static ClientSpec job(String id, long intervalNanos) {
    return ClientSpec.of(id).withSchedule(new Schedule("", "", intervalNanos, 20 * SECOND, 0));
  }

  private static ClientSpec job(String id) {
    return job(id, 60 * SECOND);
  }

  private int succeed(ClientSpec spec) {
    int row = f.shard.declareJob(spec, f.now);
    f.shard.runs().onSuccess(row, f.now, f.now);
    return row;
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
      f.shard.onClosed(succeed(job("j" + i)), f.now);
    }
    assertAllDieIn(80 * SECOND);
    assertThat(f.last().reason()).endsWith("a 1m interval with a grace of 20s");
  }

  @Test
  void shouldKeepTheScheduleWhenARunHasNone() {
    succeed(job("j"));
    f.pass(SECOND);
    succeed(ClientSpec.of("j"));
    assertAllDieIn(80 * SECOND);
  }

  @Test
  void shouldHaveNoDeadlineWithoutASchedule() {
    int row = succeed(ClientSpec.of("j"));
    f.pass(700 * SECOND);
    ClientSnapshot job = f.shard.snapshot(row, f.now);
    assertThat(job.verdict()).isEqualTo(Verdict.ALIVE);
    assertThat(job.deadInNanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(job.reason()).contains("no schedule");
  }

  @Test
  void shouldKeepTheDeadlineAfterAStall() {
    succeed(job("j"));
    f.stall(30 * SECOND);
    assertAllDieIn(50 * SECOND);
  }

  @Test
  void shouldWaitForTheRunsOfOtherNodesAlthoughTheDeadlineCameEarlier() {
    succeed(job("j"));
    f.pass(79 * SECOND);
    for (int i = 0; i < 2; i++) {
      f.shard.blind().onLag(SECOND, f.now);
      f.pass(SECOND);
    }
    f.shard.blind().onLag(0, f.now);
    for (int i = 0; i < 10; i++) {
      f.shard.blind().onRejoining(f.now);
      f.pass(SECOND);
    }
    assertThat(f.shard.count(Verdict.DEAD)).isZero();
    f.pass(5 * SECOND);
    assertThat(f.shard.count(Verdict.DEAD)).isOne();
  }

  @Test
  void shouldWaitForAReportWhenTheDeadlinePassedDuringAStall() {
    succeed(job("j"));
    f.stall(90 * SECOND);
    assertAllDieIn(3 * SECOND);
  }

  @Test
  void shouldKeepAMonthlyDeadlineAcrossATakeoverAndStayListed() throws Exception {
    int row = restore(job("j", 31 * DAY), 31 * DAY);
    assertThat(f.shard.verdict(row)).isEqualTo(Verdict.ALIVE);
    assertThat(f.shard.record(row, "n2", f.now, EPOCH).lastSeenEpochMillis())
        .isEqualTo(EPOCH - 31 * DAY / MILLI);
    assertAllDieIn(20 * SECOND);
    assertThat(f.shard.mayBePartitioned(row)).isFalse();
    f.pass(700 * SECOND);
    assertThat(f.shard.size()).isOne();
  }

  @Test
  void shouldSaveAgainARunThatAWrongClockHasDatedInTheFuture() throws Exception {
    restore(job("past"), SECOND);
    restore(job("future"), -DAY);
    List<String> unsaved = new ArrayList<>();
    f.shard.takeUnsaved(unsaved);
    assertThat(unsaved).containsExactly("future");
  }

  @Test
  void shouldKeepTheScheduleWhenTheRowMoves() {
    for (int i = 0; i < 20_000; i++) {
      f.register(ShardFixture.udp("c" + i, i + 1));
    }
    int row = succeed(job("j"));
    for (int i = 0; i < row; i++) {
      if (i % 4096 == 0) {
        f.shard.drop(i);
        succeed(job("c" + i));
      } else {
        f.shard.drop(i);
      }
    }
    assertAllDieIn(80 * SECOND);
    assertThat(f.shard.rowOf("j")).isLessThan(row);
  }

  @Test
  void shouldForgetTheIntervalOfARetiredJob() {
    f.shard.onGoodbye(succeed(job("j", DAY)), f.now);
    int back = f.register(ShardFixture.tcp("j", false, 0));
    int fresh = f.register(ShardFixture.tcp("new", false, 0));
    assertThat(f.shard.spec(back).intervalNanos()).isEqualTo(f.shard.spec(fresh).intervalNanos());
  }
}
