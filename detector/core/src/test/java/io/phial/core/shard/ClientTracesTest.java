package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static io.phial.core.shard.ShardFixture.tcp;
import static io.phial.core.shard.ShardFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.core.table.RowStorage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientTracesTest {
  private final ShardFixture fixture = new ShardFixture();
  private final Shard shard = fixture.shard;

  @BeforeEach
  void enable() {
    shard.traces().enable(1, 2);
  }

  private ClientTrace trace(int row) {
    return shard.traces().read(row, fixture.now);
  }

  @Test
  void shouldKeepThePhiThatTheShardReportedDuringASilence() {
    int row = fixture.register(udp("a", 1));
    fixture.stall(3 * SECOND);
    int next = fixture.beat(row, 1, 50, SECOND);
    long from = fixture.now;
    Map<Long, Double> reported = new HashMap<>();
    for (int i = 0; i < 6000; i++) {
      fixture.pass(MILLI);
      reported.put(fixture.now, shard.phi(row, fixture.now));
    }
    long until = fixture.now;
    shard.onBeat(row, next, until);
    fixture.beat(row, next + 1, 5, SECOND);

    assertThat(trace(row).beatNanos()).hasSize(57).containsSequence(from, until);
    assertThat(trace(row).curve())
        .filteredOn(point -> point.atNanos() > from && point.atNanos() < until)
        .hasSizeGreaterThan(5)
        .allSatisfy(point ->
            assertThat(point.phi())
                .isBetween(
                    reported.get(point.atNanos()) - 0.001,
                    reported.get(point.atNanos() + MILLI) + 0.001));
  }

  @Test
  void shouldRecordEveryKindOfBeatOnceAndNoRepeatedOne() {
    int row = fixture.register(udp("a", 1));
    shard.onBeats(new int[] {row, row}, new int[] {1, 1}, 2, fixture.now);
    shard.onKeepAlive(row, fixture.now);
    fixture.pass(SECOND);
    shard.onKeepAlive(row, fixture.now);
    shard.broker().onMessage(row, fixture.now);
    shard.onInterval(row, 2, SECOND, fixture.now);
    assertThat(trace(row).beatNanos()).hasSize(6);
    assertThat(shard.statistics().beats()).isEqualTo(6);
  }

  @Test
  void shouldKeepFiveMinutesAndABoundedNumberOfPoints() {
    int row = fixture.register(udp("a", 1));
    fixture.beat(row, -1, 400, SECOND);
    fixture.pass(500 * MILLI);
    assertThat(trace(row).beatNanos()).hasSize(300);
    assertThat(trace(row).curve().get(0).atNanos()).isEqualTo(fixture.now - 300 * SECOND);
    fixture.beat(row, -1, 5000, 10 * MILLI);
    assertThat(trace(row).beatNanos()).hasSizeBetween(500, TraceBuffer.POINTS_MAX).isSorted();
  }

  @Test
  void shouldDrawTheGraceOfAJob() {
    int row = fixture.register(tcp("job", false, 600 * SECOND).withGrace(100 * SECOND));
    fixture.pass(650 * SECOND);
    assertThat(trace(row).curve())
        .startsWith(
            new ClientTrace.Point(fixture.now - 300 * SECOND, 0),
            new ClientTrace.Point(fixture.now - 50 * SECOND, 0))
        .endsWith(new ClientTrace.Point(fixture.now, 4));
  }

  @Test
  void shouldEvictTheLeastRecentlyRequestedTrace() {
    for (int i = 0; i < 4; i++) {
      fixture.register(udp("c" + i, i + 1));
    }
    for (int row : new int[] {1, 2, 1, 3}) {
      trace(row);
      fixture.beat(row, -1, 1, MILLI);
    }
    assertThat(shard.traces().evicted()).isEqualTo(1);
    assertThat(trace(0).beatNanos()).hasSize(1);
    assertThat(trace(1).beatNanos()).hasSize(2);
    assertThat(trace(2).beatNanos()).isEmpty();
  }

  @Test
  void shouldFollowAMovedRowAndReuseThePlaceOfADroppedOne() {
    int last = 3 * RowStorage.PAGE_ROWS;
    for (int i = 0; i <= last; i++) {
      fixture.register(udp("c" + i, i + 1));
    }
    trace(last);
    fixture.beat(last, -1, 2, MILLI);
    for (int row = 0; row < last; row++) {
      if (row % 1000 != 1) {
        shard.drop(row);
      }
    }
    fixture.pass(SECOND);
    int moved = shard.rowOf("c" + last);
    assertThat(moved).isLessThan(last);
    assertThat(trace(moved).beatNanos()).hasSize(2);
    assertThat(trace(fixture.register(udp("new", 1))).beatNanos()).containsExactly(fixture.now);
  }

  @Test
  void shouldAgreeWithADeathThatAStallHasPostponed() {
    int row = fixture.register(udp("a", 1));
    fixture.beat(row, -1, 100, SECOND);
    fixture.pass(2 * SECOND);
    fixture.stall(20 * SECOND);
    fixture.pass(SECOND / 10);
    assertThat(shard.phi(row, fixture.now)).isLessThan(4);
    fixture.pass(20 * SECOND);

    VerdictChange death = fixture.last();
    assertThat(death.phi()).isBetween(8.0, 9.0);
    List<ClientTrace.Point> sinceDeath =
        trace(row).curve().stream().filter(point -> point.atNanos() >= death.atNanos()).toList();
    assertThat(sinceDeath.get(0).phi()).isCloseTo(death.phi(), within(0.001));
    assertThat(sinceDeath).allMatch(point -> point.phi() >= 8);
  }

  @Test
  void shouldKeepATraceWhileAnotherTenantRequestsMany() {
    ShardFixture node = new ShardFixture();
    node.shard.traces().enable(0, 4);
    int bank = node.register(udp("bank/1", 0));
    node.shard.traces().read(bank, node.now);
    node.beat(bank, -1, 2, MILLI);
    for (int i = 0; i < 10; i++) {
      node.pass(MILLI);
      node.shard.traces().read(node.register(udp("shop/" + i, 0)), node.now);
    }

    assertThat(node.shard.traces().read(bank, node.now).beatNanos()).hasSize(2);
  }
}
