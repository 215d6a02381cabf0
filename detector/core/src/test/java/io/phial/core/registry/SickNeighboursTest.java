package io.phial.core.registry;

import static io.phial.core.registry.ShardFixture.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A third of a cohort is sick. The death of a steady client must still show as soon as usual. */
class SickNeighboursTest {
  enum Sickness {
    NONE,
    STALLS,
    CRASH_LOOP,
    LOSS,
    MILD_LOSS
  }

  static Stream<Arguments> cohorts() {
    return Stream.of(Sickness.STALLS, Sickness.CRASH_LOOP, Sickness.LOSS, Sickness.MILD_LOSS)
        .flatMap(
            sickness ->
                Stream.of(
                    Arguments.of(sickness, 30, 100, 300, Transport.TCP),
                    Arguments.of(sickness, 30, 1_000, 0, Transport.UDP),
                    Arguments.of(sickness, 30, 1_000, 300, Transport.UDP),
                    Arguments.of(sickness, 300, 100, 0, Transport.UDP),
                    Arguments.of(sickness, 300, 1_000, 60, Transport.UDP),
                    Arguments.of(sickness, 300, 1_000, 600, Transport.TCP)));
  }

  @ParameterizedTest
  @MethodSource("cohorts")
  void shouldConvictASteadyClientAsSoonAsUsual(
      Sickness sickness, int size, int millis, int sickFrom, Transport transport) {
    long usual = new Cohort(Sickness.NONE, size, millis, sickFrom, transport).slowestDeathMillis();
    long beside = new Cohort(sickness, size, millis, sickFrom, transport).slowestDeathMillis();
    assertThat(beside).isLessThanOrEqualTo(usual * 3 / 2);
  }

  /** Every third client is sick from the given round on. A round lasts one interval. */
  private record Cohort(
      Sickness sickness, int size, int millis, int sickFrom, Transport transport) {
    /** Stops four steady clients, once each sick one has had time for several stalls. */
    long slowestDeathMillis() {
      ShardFixture fixture = new ShardFixture();
      SplittableRandom random = new SplittableRandom(1);
      int foundAt = sickFrom + (sickness == Sickness.LOSS ? 200 : 650);
      int[] rows = new int[size];
      int[] stopsAt = new int[size];
      int[] resumesAt = new int[size];
      int[] sequences = new int[size];
      long[] lastNanos = new long[size];
      for (int c = 0; c < size; c++) {
        rows[c] = fixture.register(spec(c, 1));
        stopsAt[c] = sickFrom + random.nextInt(20, 60);
      }
      for (int round = 0; round < sickFrom + 1_200; round++) {
        for (int c = 0; c < size; c++) {
          fixture.pass(millis * MILLI / size);
          Sickness own = c % 3 == 0 && round >= sickFrom ? sickness : Sickness.NONE;
          boolean pauses = own == Sickness.STALLS || own == Sickness.CRASH_LOOP;
          if (pauses && round == stopsAt[c]) {
            resumesAt[c] = round + random.nextInt(30, 100);
            stopsAt[c] = resumesAt[c] + random.nextInt(20, 60);
          }
          if (round < resumesAt[c] || (isVictim(c) && round >= foundAt + 20 * c)) {
            continue;
          }
          if (own == Sickness.CRASH_LOOP && round == resumesAt[c]) {
            rows[c] = fixture.register(spec(c, round + 2));
            continue;
          }
          sequences[c]++;
          int oneIn = own == Sickness.LOSS ? 10 : own == Sickness.MILD_LOSS ? 2 : 1;
          if (random.nextInt(oneIn) == 0) {
            fixture.shard.onBeat(
                rows[c], transport == Transport.UDP ? sequences[c] : -1, fixture.now);
            lastNanos[c] = fixture.now;
          }
        }
      }
      long slowest = 0;
      for (int c = 0; c < size; c++) {
        if (isVictim(c)) {
          slowest = Math.max(slowest, deadNanos(fixture, "c" + c) - lastNanos[c]);
        }
      }
      return slowest / MILLI;
    }

    private static boolean isVictim(int client) {
      return client % 3 == 1 && client < 12;
    }

    private static long deadNanos(ShardFixture fixture, String id) {
      return fixture.changes.stream()
          .filter(c -> c.id().equals(id) && c.to() == Verdict.DEAD)
          .findFirst()
          .orElseThrow()
          .atNanos();
    }

    private ClientSpec spec(int client, int incarnation) {
      int session = transport == Transport.UDP ? client + 1 : 0;
      return new ClientSpec("c" + client, session, incarnation, transport, millis * MILLI, false);
    }
  }
}
