package io.phial.core.shard;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.overload.OverloadTracker;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class OverloadTrackerTest {
  private static final int CLIENTS = 1_500;
  private static final long INTERVAL = 30 * SECOND;
  private static final IntervalPreferences FOLLOWS =
      new IntervalPreferences(true, true, 30_000, false, 0);

  private final OverloadTracker steps = new OverloadTracker(0.8);

  private int pass(int seconds, double busy) {
    int last = 0;
    for (int i = 0; i < seconds; i++) {
      last = steps.onSecond(busy, 0);
    }
    return last;
  }

  @Test
  void shouldStepUpAfterSecondsOfOverloadAndDownAfterLonger() {
    assertThat(pass(2, 0.9)).isZero();
    assertThat(pass(1, 0.5)).as("a peak").isZero();
    assertThat(pass(3, 0.9)).isEqualTo(1);
    assertThat(pass(100, 0.5)).as("neither overloaded nor idle").isEqualTo(1);
    assertThat(pass(300, 1)).isEqualTo(IntervalRule.LOAD_STEPS_MAX);
    assertThat(pass(29, 0.1)).isEqualTo(IntervalRule.LOAD_STEPS_MAX);
    assertThat(pass(1, 0.1)).isEqualTo(IntervalRule.LOAD_STEPS_MAX - 1);
    assertThat(pass(1_000, 0.1)).isZero();
  }

  @Test
  void shouldNotSwingWhenEachStepHalvesTheLoad() {
    int last = 0;
    int changes = 0;
    for (int second = 0; second < 1_000; second++) {
      int next = steps.onSecond(1.5 / (1 << last), 0);
      changes += next == last ? 0 : 1;
      last = next;
    }
    assertThat(changes).isEqualTo(1);
  }

  /** A simulated client with its next beat time and interval. */
  private record SimulatedClient(int row, int sequence, long nextNanos, long intervalNanos) {}

  /** Returns the peak level and final utilisation over an hour, for a fleet that needs one step. */
  private double[] mostSteps(int loadPriority, boolean waits) {
    Profile profile =
        new Profile(
            "p",
            SECOND,
            7_200 * SECOND,
            0,
            4,
            8,
            4,
            30,
            SECOND,
            0,
            64,
            loadPriority,
            List.of(),
            2 * ClientSpec.JOB_NANOS_MAX,
            false,
            false);
    ShardFixture f =
        new ShardFixture(ProfiledOptions.of(ShardFixture.OPTIONS, List.of(profile)), 0);
    PriorityQueue<SimulatedClient> fleet =
        new PriorityQueue<>(Comparator.comparingLong(SimulatedClient::nextNanos));
    for (int i = 0; i < CLIENTS; i++) {
      ClientSpec spec = ShardFixture.udp("c" + i, i + 1).withProfile("p", INTERVAL);
      int row = f.register(spec.withPreferences(FOLLOWS));
      fleet.add(new SimulatedClient(row, 1, INTERVAL * i / CLIENTS, INTERVAL));
    }
    SplittableRandom random = new SplittableRandom(3);
    int most = 0;
    double late = 0;
    for (int second = 1; second <= 3_600; second++) {
      int beats = 0;
      while (fleet.element().nextNanos < second * SECOND) {
        SimulatedClient next = fleet.remove();
        f.shard.onBeat(next.row, next.sequence, next.nextNanos);
        long told = f.shard.pacing().toTellMillis(next.row) * MILLI;
        boolean isNew = told > 0 && told != next.intervalNanos;
        long interval = isNew ? told : next.intervalNanos;
        // The first beat at the new interval has a random phase.
        long at = next.nextNanos + (isNew ? random.nextLong(interval) : interval);
        fleet.add(new SimulatedClient(next.row, next.sequence + 1, at, interval));
        beats++;
      }
      f.now = second * SECOND;
      f.shard.onTick(f.now);
      double busy = 1.2 * beats * INTERVAL / SECOND / CLIENTS;
      late += second > 3_000 ? busy / 600 : 0;
      long reach = waits ? f.shard.pacing().reachNanos() / SECOND : 0;
      int now = steps.onSecond(busy, reach);
      f.shard.pacing().loadSteps(now);
      most = Math.max(most, now);
    }
    return new double[] {most, late};
  }

  @Test
  void shouldWaitUntilAStepHasReachedAFleetOfLongIntervals() {
    double[] result = mostSteps(0, true);
    assertThat(result[0]).isEqualTo(1);
    assertThat(result[1]).as("busy").isBetween(0.5, 0.7);
  }

  @Test
  void shouldNotWaitForStepsThatItsClientsAreSpared() {
    assertThat(mostSteps(2, true)[0]).isEqualTo(3);
  }

  @Test
  void shouldOvershootWhereItDoesNotWait() {
    assertThat(mostSteps(0, false)[0]).isGreaterThan(3);
  }
}
