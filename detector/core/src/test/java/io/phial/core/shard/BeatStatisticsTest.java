package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static io.phial.core.shard.ShardFixture.tcp;
import static io.phial.core.shard.ShardFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import org.junit.jupiter.api.Test;

class BeatStatisticsTest {
  private final ShardFixture fixture = new ShardFixture();
  private final Shard shard = fixture.shard;

  private void passUntil(int row, Verdict verdict) {
    while (shard.verdict(row) != verdict) {
      fixture.pass(10 * MILLI);
    }
  }

  @Test
  void shouldPromiseByThresholdAndIgnoreRepeatedBeats() {
    int row = fixture.register(udp("a", 1));
    fixture.beat(row, 1, 1000, SECOND);
    shard.onBeat(row, 1000, fixture.now);
    assertThat(shard.statistics().beats()).isEqualTo(1001);
    assertThat(shard.statistics().judged()).isEqualTo(1000);
    assertThat(shard.statistics().suspectPromised()).isCloseTo(0.1, within(1e-12));
    assertThat(shard.statistics().deadPromised()).isCloseTo(1e-5, within(1e-12));
  }

  @Test
  void shouldCountVerdictsThatTheSameIncarnationRefutes() {
    int row = fixture.register(udp("a", 1));
    passUntil(row, Verdict.SUSPECT);
    shard.onBeat(row, 1, fixture.now);
    passUntil(row, Verdict.DEAD);
    fixture.register(udp("a", 2));
    assertThat(shard.statistics().suspectObserved()).isEqualTo(2);
    assertThat(shard.statistics().deadObserved()).isEqualTo(1);
  }

  @Test
  void shouldTellARestartFromResumedBeats() {
    passUntil(fixture.register(udp("a", 1)), Verdict.DEAD);
    int row = fixture.register(udp("a", 2).withIncarnation(2));
    assertThat(fixture.last().reason()).startsWith("restarted after ").contains("(was DEAD)");
    passUntil(row, Verdict.DEAD);
    fixture.register(udp("a", 3).withIncarnation(2));
    assertThat(fixture.last().reason()).startsWith("heartbeats resumed after ");
  }

  @Test
  void shouldNotCountRestartsClosedConnectionsJobsOrTakeovers() {
    passUntil(fixture.register(udp("restarted", 1)), Verdict.DEAD);
    fixture.register(udp("restarted", 2).withIncarnation(2));

    shard.onClosed(fixture.register(tcp("closed", false, SECOND)), fixture.now);
    fixture.register(tcp("closed", false, SECOND));

    int job = fixture.register(udp("job", 3).withGrace(SECOND));
    passUntil(job, Verdict.DEAD);
    shard.onBeat(job, 1, fixture.now);

    var record = new ClientRecord(udp("moved", 4), "n2", Verdict.DEAD, 1, new byte[0]);
    shard.onBeat(shard.restore(record, 0, fixture.now, 2), 1, fixture.now);

    assertThat(shard.statistics().suspectObserved()).isZero();
    assertThat(shard.statistics().deadObserved()).isZero();
  }
}
