package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.SECOND;
import static io.phial.core.registry.ShardFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests how long what a cohort has learned may delay a verdict. */
class PhiLimitTest {
  private final ShardFixture f = new ShardFixture();
  private final int row = f.register(udp("a", 1));

  private long deadInNanos() {
    return f.shard.snapshot(row, f.now).deadInNanos();
  }

  @Test
  void shouldReportWithinTenIntervalsAlthoughClientsOftenHang() {
    for (int hang = 0; hang < 20; hang++) {
      f.pass((1 + hang % 8) * SECOND);
      f.beat(row, -1, 100, SECOND);
    }
    assertThat(f.shard.deadlineNanos(row, 8, f.now) - f.now).isGreaterThan(15 * SECOND);
    f.pass(10 * SECOND + SECOND / 10);
    assertThat(f.shard.verdict(row)).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldWaitLongerOnALossyNetwork() {
    SplittableRandom random = new SplittableRandom(1);
    for (int sequence = 1; sequence <= 2_000; sequence++) {
      f.pass(SECOND);
      if (random.nextInt(10) >= 4 || sequence == 2_000) {
        f.shard.onBeat(row, sequence, f.now);
      }
    }
    assertThat(deadInNanos()).isGreaterThan(15 * SECOND);
  }

  @Test
  void shouldLearnNoLossFromTheFaultOfANode() {
    int sequence = f.beat(row, 1, 20, SECOND);
    f.shard.onCut(f.now + 1);
    f.pass(SECOND);
    f.beat(row, sequence + 1, 1, SECOND);
    assertThat(f.shard.snapshot(row, f.now).lossRate()).isZero();
  }
}
