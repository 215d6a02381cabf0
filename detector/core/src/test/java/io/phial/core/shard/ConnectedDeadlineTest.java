package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.spec.ClientSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection loses no beats, so a new steady client on one needs no allowance for loss. */
class ConnectedDeadlineTest {
  private static final long INTERVAL = 30 * SECOND;

  private final ShardFixture f = new ShardFixture();

  private int register(Transport transport, long intervalNanos) {
    return f.register(new ClientSpec("a", 0, 1, transport, intervalNanos, false));
  }

  private double secondsUntilDead() {
    long fromNanos = f.now;
    while (f.last().to() != Verdict.DEAD) {
      f.pass(10 * MILLI);
    }
    return (f.now - fromNanos) / 1e9;
  }

  @ParameterizedTest
  @CsvSource({"TCP, 10, 40", "TCP, 30, 120", "TCP, 3600, 9150", "TCP, 9, 74.7", "UDP, 30, 249"})
  void shouldDeclareANewClientDead(Transport transport, long seconds, double expected) {
    f.beat(register(transport, seconds * SECOND), -1, 4, seconds * SECOND);
    assertThat(secondsUntilDead()).isCloseTo(expected, within(0.1));
  }

  @ParameterizedTest
  @ValueSource(longs = {9_990, 30_000})
  void shouldUseTheFloorOfALearnedInterval(long millis) {
    f.beat(register(Transport.TCP, 0), -1, 3, millis * MILLI);
    assertThat(secondsUntilDead()).isCloseTo(4 * millis / 1e3, within(0.1));
  }

  @Test
  void shouldStayPatientWhileTheIntervalIsOnlyAssumed() {
    f.beat(register(Transport.TCP, 0), -1, 4, 200 * SECOND);
    assertThat(f.verdicts("a")).doesNotContain(Verdict.DEAD);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3, 6})
  void shouldLearnAGapAsOfAnyOtherClient(long intervals) {
    int row = register(Transport.TCP, INTERVAL);
    int other = f.register(new ClientSpec("b", 0, 1, Transport.UDP, INTERVAL, false));
    for (long gap : new long[] {1, 1, intervals, 1}) {
      f.beat(row, -1, 1, gap * INTERVAL);
      f.shard.onBeat(other, -1, f.now);
    }
    assertThat(f.shard.snapshot(row, f.now).deadlineNanos())
        .isEqualTo(f.shard.snapshot(other, f.now).deadlineNanos());
  }

  @ParameterizedTest
  @CsvSource({"UDP, TCP, 120", "TCP, UDP, 249"})
  void shouldFollowAChangeOfTransport(Transport from, Transport to, double expected) {
    f.beat(register(from, INTERVAL), -1, 4, INTERVAL);
    f.beat(register(to, INTERVAL), -1, 1, INTERVAL);
    assertThat(secondsUntilDead()).isCloseTo(expected, within(0.1));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, INTERVAL})
  void shouldKeepTheFloorAfterATakeover(long declaredNanos) {
    var old = new ShardFixture();
    int row = old.register(ShardFixture.tcp("a", false, declaredNanos));
    old.beat(row, -1, 4, INTERVAL);
    row = f.shard.restore(old.shard.record(row, "n1", old.now, 1_000), SECOND, f.now, 1_000);
    f.beat(row, -1, 1, INTERVAL);
    assertThat(secondsUntilDead()).isCloseTo(120, within(0.1));
  }
}
