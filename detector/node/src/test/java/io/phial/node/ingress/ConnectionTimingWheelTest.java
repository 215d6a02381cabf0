package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

class ConnectionTimingWheelTest {
  private static final long TICK_NANOS = ConnectionTimingWheel.TICK_MILLIS * 1_000_000;

  private static final class Due implements ConnectionTimingWheel.Item {
    final long intervalNanos;
    final List<Long> visits = new ArrayList<>();
    long dueNanos;
    boolean over;

    Due(long intervalNanos) {
      this.intervalNanos = intervalNanos;
      this.dueNanos = intervalNanos;
    }

    @Override
    public long dueNanos() {
      return dueNanos;
    }

    @Override
    public void onDue(long nowNanos) {
      visits.add(nowNanos);
      dueNanos = nowNanos + intervalNanos;
    }

    @Override
    public boolean isOver() {
      return over;
    }
  }

  @Property(tries = 50)
  void shouldVisitNeitherEarlyNorMuchLater(
      @ForAll @LongRange(min = 1, max = 200_000_000_000L) long intervalNanos) {
    ConnectionTimingWheel<Due> rounds = new ConnectionTimingWheel<>(0);
    Due due = new Due(intervalNanos);
    rounds.add(due);
    for (long now = 0; now < 4 * intervalNanos + 2 * TICK_NANOS && now < 900e9; now += TICK_NANOS) {
      rounds.turn(now);
    }
    assertThat(due.visits).isNotEmpty();
    assertThat(due.visits.get(0)).isBetween(intervalNanos, intervalNanos + 2 * TICK_NANOS);
  }

  private static final class Restless implements ConnectionTimingWheel.Movable {
    long dueNanos;
    int tick;
    int visits;

    @Override
    public long dueNanos() {
      return dueNanos;
    }

    @Override
    public void onDue(long nowNanos) {
      visits++;
      dueNanos = nowNanos + 10 * TICK_NANOS;
    }

    @Override
    public boolean isOver() {
      return false;
    }

    @Override
    public int tick() {
      return tick;
    }

    @Override
    public void tick(int next) {
      tick = next;
    }
  }

  @Test
  void shouldVisitSoonerWhatIsDueSoonerAndNotTwice() {
    ConnectionTimingWheel<Restless> rounds = new ConnectionTimingWheel<>(0);
    Restless item = new Restless();
    item.dueNanos = 5_000 * TICK_NANOS;
    rounds.add(item);
    for (int ticks = 400; ticks >= 10; ticks -= 10) {
      item.dueNanos = ticks * TICK_NANOS;
      rounds.sooner(item);
    }
    for (int tick = 1; tick <= 1_000; tick++) {
      rounds.turn(tick * TICK_NANOS);
      assertThat(item.visits).isEqualTo(tick / 10);
    }
  }

  @Test
  void shouldTellWhenNothingIsLeftAndGoOnAfterARest() {
    ConnectionTimingWheel<Due> rounds = new ConnectionTimingWheel<>(0);
    assertThat(rounds.turn(TICK_NANOS)).isFalse();
    for (long start = 10_000 * TICK_NANOS; start < 100_000 * TICK_NANOS; start *= 3) {
      Due due = new Due(5 * TICK_NANOS);
      due.dueNanos = start + 5 * TICK_NANOS;
      rounds.turn(start);
      rounds.add(due);
      assertThat(rounds.turn(start + 4 * TICK_NANOS)).isTrue();
      assertThat(due.visits).isEmpty();
      assertThat(rounds.turn(start + 5 * TICK_NANOS)).isTrue();
      assertThat(due.visits).hasSize(1);
      due.over = true;
      assertThat(rounds.turn(start + 10 * TICK_NANOS)).isFalse();
    }
  }

  @Test
  void shouldForgetWhatIsOver() {
    ConnectionTimingWheel<Due> rounds = new ConnectionTimingWheel<>(0);
    Due due = new Due(TICK_NANOS);
    rounds.add(due);
    due.over = true;
    rounds.turn(10 * TICK_NANOS);
    due.over = false;
    rounds.turn(2000 * TICK_NANOS);
    assertThat(due.visits).isEmpty();
  }
}
