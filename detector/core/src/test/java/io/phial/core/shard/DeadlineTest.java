package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verdicts come on time, even if a beat moved the deadline earlier. */
class DeadlineTest {
  private static final long TICK = ShardFixture.OPTIONS.tickNanos();

  private ShardFixture f = new ShardFixture();

  /** Returns how long after its predicted deadline a client becomes SUSPECT. */
  private long lateNanos(int row) {
    int before = f.changes.size();
    long due = f.now + f.shard.snapshot(row, f.now).suspectInNanos();
    f.pass((due - f.now) / TICK * TICK + 100 * SECOND);
    VerdictChange change = f.changes.get(before);
    assertThat(change.to()).isEqualTo(Verdict.SUSPECT);
    return change.atNanos() - due;
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6, 20})
  void shouldSuspectInTimeAfterAnUnannouncedSpeedUp(int beats) {
    int row = f.register(ShardFixture.tcp("a", false, SECOND));
    f.beat(row, -1, 20, 30 * SECOND);
    f.beat(row, -1, beats, SECOND);
    assertThat(f.shard.snapshot(row, f.now).suspectInNanos()).isLessThan(5 * SECOND);
    assertThat(lateNanos(row)).isBetween(0L, TICK);
  }

  /** One loss weighs heavily on a new client, so each later beat shortens the tolerated silence. */
  @Test
  void shouldSuspectInTimeWhateverTheBeatsTaught() {
    SplittableRandom random = new SplittableRandom(3);
    for (int n = 0; n < 300; n++) {
      f = new ShardFixture();
      int row = f.register(ShardFixture.udp("a", 1));
      int sequence = 0;
      for (int beats = random.nextInt(2, 60); beats > 0; beats--) {
        f.pass(SECOND);
        sequence++;
        if (beats == 1 || random.nextInt(20) > 0) {
          f.shard.onBeat(row, sequence, f.now);
        }
      }
      assertThat(lateNanos(row)).as("client %d", n).isBetween(0L, TICK);
    }
  }
}
