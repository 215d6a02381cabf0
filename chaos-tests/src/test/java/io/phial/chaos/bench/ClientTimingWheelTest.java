package io.phial.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class ClientTimingWheelTest {
  private static final long BEGAN = Long.MAX_VALUE - 5_000_000_000L;
  private static final long TICK = ClientTimingWheel.TICK_NANOS;

  private static final class Sleeper extends ClientTimingWheel.Sleeper<Sleeper> {
    private final long wantedNanos;

    Sleeper(long wantedNanos) {
      this.wantedNanos = wantedNanos;
    }
  }

  private final ClientTimingWheel<Sleeper> wheel = new ClientTimingWheel<>(BEGAN);

  private static List<Sleeper> woken(ClientTimingWheel<Sleeper> wheel, long nowNanos) {
    List<Sleeper> woken = new ArrayList<>();
    for (Sleeper next = wheel.poll(nowNanos); next != null; next = wheel.poll(nowNanos)) {
      woken.add(next);
    }
    return woken;
  }

  /** Covers clock overflow and deadlines several rotations ahead. */
  @Property(tries = 200)
  void shouldWakeEverybodyInTimeAndOnce(
      @ForAll @Size(max = 50) List<@IntRange(max = 200_000) Integer> millis) {
    ClientTimingWheel<Sleeper> wheel = new ClientTimingWheel<>(BEGAN);
    List<Sleeper> all = new ArrayList<>();
    for (int ahead : millis) {
      Sleeper sleeper = new Sleeper(BEGAN + ahead * 1_000_000L + 1);
      wheel.schedule(sleeper, sleeper.wantedNanos);
      all.add(sleeper);
    }
    List<Sleeper> woken = new ArrayList<>();
    for (long now = BEGAN; now - BEGAN < 201_000_000_000L; now += 700_000_000L) {
      for (Sleeper sleeper : woken(wheel, now)) {
        long late = now - sleeper.wantedNanos;
        assertThat(late).isBetween(0L, 700_000_000L + 2 * TICK);
        woken.add(sleeper);
      }
    }
    assertThat(woken).containsExactlyInAnyOrderElementsOf(all);
  }

  @Test
  void shouldForgetWhenSomebodyWantedToBeWokenBefore() {
    Sleeper sleeper = new Sleeper(0);
    wheel.schedule(sleeper, BEGAN + 5 * TICK);
    wheel.schedule(sleeper, BEGAN + 50 * TICK);
    assertThat(woken(wheel, BEGAN + 40 * TICK)).isEmpty();
    assertThat(woken(wheel, BEGAN + 51 * TICK)).containsExactly(sleeper);
    assertThat(sleeper.isAsleep()).isFalse();
  }

  @Test
  void shouldWakeWhoIsLateAtOnceAndAgain() {
    Sleeper sleeper = new Sleeper(0);
    wheel.schedule(sleeper, BEGAN - TICK);
    assertThat(woken(wheel, BEGAN + 2 * TICK)).containsExactly(sleeper);
    wheel.schedule(sleeper, BEGAN);
    assertThat(wheel.pauseNanos(BEGAN + 2 * TICK, 10 * TICK)).isEqualTo(TICK);
    assertThat(woken(wheel, BEGAN + 4 * TICK)).containsExactly(sleeper);
  }

  @Test
  void shouldLetOthersLeaveWhileItIsLookedThrough() {
    List<Sleeper> all = List.of(new Sleeper(0), new Sleeper(0), new Sleeper(0));
    all.forEach(sleeper -> wheel.schedule(sleeper, BEGAN + TICK));
    Sleeper first = wheel.poll(BEGAN + 9 * TICK);
    assertThat(first).isNotNull();
    List<Sleeper> others = all.stream().filter(sleeper -> sleeper != first).toList();
    wheel.remove(others.get(0));
    wheel.remove(others.get(0));
    assertThat(woken(wheel, BEGAN + 9 * TICK)).containsExactly(others.get(1));
    assertThat(wheel.pauseNanos(BEGAN + 9 * TICK, 10 * TICK)).isEqualTo(10 * TICK);
  }
}
