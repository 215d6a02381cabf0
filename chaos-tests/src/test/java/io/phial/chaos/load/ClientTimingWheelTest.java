package io.phial.chaos.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ClientTimingWheelTest {
  private static final long BEGAN = Long.MAX_VALUE - 5_000_000_000L;
  private static final long TICK = ClientTimingWheel.TICK_NANOS;

  private final ClientTimingWheel wheel = new ClientTimingWheel(BEGAN);
  private final List<Sleeper> woken = new ArrayList<>();

  private final class Sleeper extends ClientTimingWheel.Entry {
    private long lateNanos;

    Sleeper(long afterNanos) {
      wheel.schedule(this, BEGAN + afterNanos);
    }

    @Override
    void wake(long nowNanos, long lateNanos) {
      this.lateNanos = lateNanos;
      woken.add(this);
    }
  }

  /** Covers clock overflow and deadlines several rotations ahead. */
  @Test
  void shouldWakeEverybodyInTimeAndOnce() {
    var all =
        new SplittableRandom(1).longs(5_000, 0, 200_000 * TICK).mapToObj(Sleeper::new).toList();
    for (long tick = 0; tick < 201_000; tick += 7) {
      wheel.advance(BEGAN + tick * TICK, 1_000);
    }
    assertThat(woken).hasSameSizeAs(all).doesNotHaveDuplicates();
    assertThat(woken).allMatch(sleeper -> sleeper.lateNanos >= 0 && sleeper.lateNanos <= 8 * TICK);
  }

  @Test
  void shouldKeepOnlyTheLatestTimeEvenIfItHasPassed() {
    Sleeper sleeper = new Sleeper(5 * TICK);
    wheel.schedule(sleeper, BEGAN + 50 * TICK);
    assertThat(wheel.advance(BEGAN + 45 * TICK, 9)).isEqualTo(6 * TICK);
    assertThat(woken).isEmpty();
    wheel.schedule(sleeper, BEGAN - TICK);
    wheel.advance(BEGAN + 46 * TICK, 9);
    assertThat(woken).containsExactly(sleeper);
    assertThat(sleeper.isScheduled()).isFalse();
  }

  @Test
  void shouldLetOthersLeaveBetweenBatches() {
    List<Sleeper> all = List.of(new Sleeper(TICK), new Sleeper(TICK), new Sleeper(TICK));
    assertThat(wheel.advance(BEGAN + 9 * TICK, 1)).isZero();
    all.get(1).cancel();
    all.get(1).cancel();
    assertThat(wheel.advance(BEGAN + 9 * TICK, 9)).isEqualTo(10 * TICK);
    assertThat(woken).containsExactly(all.get(0), all.get(2));
  }
}
