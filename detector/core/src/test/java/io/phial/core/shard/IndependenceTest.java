package io.phial.core.shard;

import static io.phial.core.shard.ShardFixture.MILLI;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.spec.ClientSpec;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Given the same arrivals and interval, other clients move a client's DEAD only by blind time. */
class IndependenceTest {
  private static final long STEP_NANOS = 50 * MILLI;

  /** What the neighbours do. They share the client's tenant, zone, profile and transport. */
  enum Neighbours {
    STEADY,
    PAUSE,
    CRASH_LOOP,
    LOSE_BEATS,
    DISCONNECT,
    DIE_WITH_IT,
    PAUSE_TOGETHER
  }

  /** The client as it was just before its DEAD, and the time of that verdict. */
  private record Death(ClientSnapshot before, long atNanos) {}

  @Property(tries = 150)
  void shouldDependOnOthersOnlyThroughBlindTime(
      @ForAll long seed,
      @ForAll Neighbours neighbours,
      @ForAll @IntRange(min = 1, max = 60) int count,
      @ForAll @IntRange(min = 4, max = 40) int intervalSteps) {
    Death alone = play(seed, neighbours, 0, intervalSteps);
    Death beside = play(seed, neighbours, count, intervalSteps);

    assertThat(alone.before.blindNanos()).isZero();
    assertThat(beside.before.deadlineNanos()).isEqualTo(alone.before.deadlineNanos());
    assertThat(beside.atNanos - beside.before.blindNanos() - alone.atNanos)
        .isBetween(-10 * MILLI, 10 * MILLI);
    assertThat(beside.before.blindNanos()).isLessThanOrEqualTo(count < 19 ? 0 : 15 * SECOND);
    assertThat(beside.before.blindCauses()).isSubsetOf(List.of(BlindCause.CROWD));
  }

  private static Death play(long seed, Neighbours neighbours, int count, int intervalSteps) {
    ShardFixture f = new ShardFixture();
    SplittableRandom own = new SplittableRandom(seed);
    SplittableRandom others = new SplittableRandom(~seed);
    long intervalNanos = intervalSteps * STEP_NANOS;
    int lastStep = own.nextInt(1, 120) * intervalSteps;
    int row = f.register(spec("shop/own", 1, intervalNanos));
    int[] resumesAt = new int[count];
    for (int n = 0; n < count; n++) {
      f.register(spec("shop/c" + n, 1, intervalNanos));
    }
    ClientSnapshot before = f.shard.snapshot(row, f.now);
    int nextBeat = intervalSteps;
    for (int step = 1; step <= lastStep || f.shard.verdict(row) != Verdict.DEAD; step++) {
      before = f.shard.snapshot(row, f.now);
      f.pass(STEP_NANOS);
      if (step == nextBeat && step <= lastStep) {
        f.shard.onBeat(row, -1, f.now);
        // It is late now and then, and loses a beat in twenty.
        nextBeat += intervalSteps * (own.nextInt(20) == 0 ? 2 : 1) + own.nextInt(2);
      }
      for (int n = step % intervalSteps; n < count; n += intervalSteps) {
        int round = step / intervalSteps;
        boolean isSilent =
            switch (neighbours) {
              case STEADY -> false;
              case LOSE_BEATS -> others.nextBoolean();
              case DIE_WITH_IT -> step > lastStep;
              case PAUSE_TOGETHER -> round % 16 > 5;
              case PAUSE, CRASH_LOOP, DISCONNECT -> round < resumesAt[n];
            };
        int other = f.shard.rowOf("shop/c" + n);
        if (isSilent || other == Shard.NONE) {
          continue;
        } else if (neighbours == Neighbours.CRASH_LOOP && round == resumesAt[n]) {
          f.register(spec("shop/c" + n, round + 2, intervalNanos));
        } else {
          f.shard.onBeat(other, -1, f.now);
        }
        if (others.nextInt(10) == 0) {
          resumesAt[n] = round + others.nextInt(5, 40);
          if (neighbours == Neighbours.DISCONNECT) {
            f.shard.onClosed(other, f.now);
          }
        }
      }
    }
    List<VerdictChange> changes =
        f.changes.stream().filter(change -> change.id().equals("shop/own")).toList();
    return new Death(before, changes.get(changes.size() - 1).atNanos());
  }

  private static ClientSpec spec(String id, long incarnation, long intervalNanos) {
    return new ClientSpec(id, 0, incarnation, Transport.TCP, intervalNanos, false, "", "a");
  }
}
