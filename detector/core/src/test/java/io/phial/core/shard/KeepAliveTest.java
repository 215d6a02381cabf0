package io.phial.core.shard;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

/** A keep-alive is an upper bound: the client may send as often as it likes. */
class KeepAliveTest {
  private static final long KEEP_ALIVE = 60 * SECOND;

  private final ShardFixture f = new ShardFixture();

  private void heardAfter(int row, long nanos) {
    f.pass(nanos);
    f.shard.onKeepAlive(row, f.now);
  }

  @Test
  void shouldLetAClientRestAfterABurst() {
    int row = f.register(ShardFixture.tcp("a", false, KEEP_ALIVE));
    for (int i = 0; i < 6; i++) {
      heardAfter(row, SECOND);
    }
    heardAfter(row, KEEP_ALIVE);
    assertThat(f.verdicts("a")).containsExactly(ALIVE);
    assertThat(f.shard.snapshot(row, f.now).beats()).isEqualTo(8);
    f.pass(10 * KEEP_ALIVE);
    assertThat(f.verdicts("a")).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Property(tries = 100)
  void shouldNeverDoubtWhoKeepsItsPromise(
      @ForAll @Size(min = 1, max = 200) List<@IntRange(min = 1, max = 60_000) Integer> gaps) {
    int row = f.register(ShardFixture.tcp("a", false, KEEP_ALIVE));
    f.changes.clear();
    for (int millis : gaps) {
      heardAfter(row, millis * MILLI);
    }
    assertThat(f.changes).isEmpty();
    f.shard.drop(row);
  }
}
