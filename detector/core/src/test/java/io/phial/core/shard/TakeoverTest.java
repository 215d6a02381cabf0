package io.phial.core.shard;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.overload.PhaseSpreader;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.spec.ClientSpec;
import org.junit.jupiter.api.Test;

class TakeoverTest {
  private final ShardFixture old = new ShardFixture();
  private final ShardFixture f = new ShardFixture(ShardFixture.OPTIONS, -5 * SECOND);

  private ClientRecord recordAfter(ClientSpec spec, int beats) {
    int row = old.register(spec);
    old.beat(row, 1, beats, SECOND);
    return old.shard.record(row, "n1", old.now, 1_000_000);
  }

  @Test
  void shouldRestoreAsUnknownWithTimeToReturn() {
    ClientRecord record = recordAfter(ShardFixture.udp("a", 77), 100);
    int row = f.shard.restore(record, 5 * SECOND, f.now, 0);
    assertThat(f.last().from()).isEqualTo(ALIVE);
    assertThat(f.last().to()).isEqualTo(UNKNOWN);
    assertThat(f.last().evidence()).isEqualTo(Evidence.TAKEOVER);
    assertThat(f.shard.rowOfSession(77)).isEqualTo(row);
    f.pass(6 * SECOND);
    assertThat(f.last().to()).isEqualTo(UNKNOWN);
    f.shard.onBeat(row, 300, f.now);
    assertThat(f.last().to()).isEqualTo(ALIVE);
    f.beat(row, 301, 20, SECOND);
    assertThat(f.verdicts("a")).containsExactly(UNKNOWN, ALIVE);
  }

  @Test
  void shouldGiveAnUnheardClientItsWholeDeadlineAfterItsTimeToReturn() {
    ClientRecord record = recordAfter(ShardFixture.udp("a", 77), 100);
    long deadlineNanos = old.shard.snapshot(0, old.now).deadlineNanos();
    f.shard.restore(record, 3 * SECOND, f.now, 1_060_000);
    long start = f.now;
    f.pass(60 * SECOND);
    assertThat(f.verdicts("a")).containsExactly(UNKNOWN, SUSPECT, DEAD);
    assertThat(f.last().atNanos() - start - 3 * SECOND - deadlineNanos).isBetween(0L, SECOND / 50);
  }

  @Test
  void shouldNotVouchForABeatThatItsLastOwnerReadAfterAStall() {
    int row = old.register(ShardFixture.udp("a", 77));
    old.beat(row, 1, 20, SECOND);
    old.now += 9 * SECOND;
    old.shard.onBeat(row, 21, old.now);
    f.shard.restore(old.shard.record(row, "n1", old.now, 1_000_000), 0, f.now, 1_000_000);
    long readNanos = f.now;
    f.pass(60 * SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.last().onset().knownUntilNanos()).isLessThan(readNanos - 8 * SECOND);
  }

  @Test
  void shouldNotDoubtABeatThatItsLastOwnerReadWhileThisNodeWasBlind() {
    f.shard.blind().impaired(true, f.now);
    f.pass(30 * SECOND);
    f.shard.blind().impaired(false, f.now);
    f.shard.restore(recordAfter(ShardFixture.udp("a", 77), 100), 0, f.now, 1_000_000);
    long readNanos = f.now;
    f.pass(60 * SECOND);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.last().onset().knownUntilNanos()).isGreaterThan(readNanos - 2 * SECOND);
  }

  /** Returns the row of a client whose record is 5 s old, and which comes back 4 s later. */
  private int comeBack(ClientRecord record) {
    int row = f.shard.restore(record, 5 * SECOND, f.now, 1_005_000);
    f.pass(4 * SECOND);
    f.shard.onBeat(row, -1, f.now);
    return row;
  }

  @Test
  void shouldNotVouchForAClientThatComesBackOnlyToReportItsFailure() {
    int row = comeBack(recordAfter(ShardFixture.udp("a", 77), 100));
    f.shard.onBeat(row, -1, f.now);
    f.shard.onGone(row, "", f.now);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.last().onset().knownUntilNanos()).isLessThanOrEqualTo(f.now - 9 * SECOND);
  }

  @Test
  void shouldVouchForAClientThatFailsSomeTimeAfterItHasComeBack() {
    int row = comeBack(recordAfter(ShardFixture.udp("a", 77), 100));
    f.pass(SECOND);
    f.shard.onBeat(row, -1, f.now);
    f.shard.onGone(row, "", f.now);
    assertThat(f.last().onset().knownUntilNanos()).isEqualTo(f.now);
  }

  @Test
  void shouldNotVouchForASuspectBetweenItsRecordAndItsReturn() {
    int row = old.register(ShardFixture.udp("a", 77));
    old.shard.onClosed(row, old.now);
    comeBack(old.shard.record(row, "n1", old.now, 1_000_000));
    assertThat(f.last().from()).isEqualTo(SUSPECT);
    assertThat(f.last().onset().knownUntilNanos()).isEqualTo(f.now - 9 * SECOND);
  }

  @Test
  void shouldSpreadTheTimesToReturnEvenly() {
    long[] tenths = new long[10];
    for (int n = 0; n < 1_000; n++) {
      tenths[(int) (PhaseSpreader.ofId("c" + n, 10 * SECOND - 1) / SECOND)]++;
    }
    assertThat(java.util.Arrays.stream(tenths)).allMatch(count -> count > 50 && count < 170);
  }

  @Test
  void shouldKeepWhatWasLearned() {
    ClientRecord record = recordAfter(ShardFixture.tcp("b", false, 0), 20);
    assertThat(record.spec().intervalNanos()).isZero();
    int row = f.shard.restore(record, 0, f.now, 0);
    assertThat(f.shard.snapshot(row, f.now).spec().intervalNanos()).isEqualTo(SECOND);
  }

  @Test
  void shouldNotRestoreTheAnonymous() {
    ClientRecord record = recordAfter(ShardFixture.tcp("tcp:1", true, SECOND), 20);
    assertThat(f.shard.restore(record, 0, f.now, 0)).isEqualTo(Shard.NONE);
    assertThat(f.shard.size()).isZero();
  }

  @Test
  void shouldLeaveAClientAloneThatIsAlreadyHere() {
    int row = f.register(ShardFixture.udp("a", 77));
    assertThat(f.shard.restore(recordAfter(ShardFixture.udp("a", 77), 5), 0, f.now, 0))
        .isEqualTo(row);
    assertThat(f.verdicts("a")).containsExactly(ALIVE);
  }

  @Test
  void shouldKeepTheDeadListedWithoutANewVerdict() {
    ClientRecord dead =
        new ClientRecord(ShardFixture.udp("a", 77), "n1", DEAD, 0, new byte[] {1, 2, 3});
    int row = f.shard.restore(dead, 0, f.now, 0);
    assertThat(f.shard.snapshot(row, f.now).verdict()).isEqualTo(DEAD);
    assertThat(f.changes).isEmpty();
    f.shard.onBeat(row, 1, f.now);
    assertThat(f.last().to()).isEqualTo(ALIVE);
  }

  @Test
  void shouldTellWhenItLastSawTheClient() {
    int row = old.register(ShardFixture.udp("a", 77));
    old.pass(2 * SECOND);
    assertThat(old.shard.record(row, "n1", old.now, 1_000_000).lastSeenEpochMillis())
        .isEqualTo(998_000);
  }
}
