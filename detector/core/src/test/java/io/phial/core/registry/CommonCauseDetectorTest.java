package io.phial.core.registry;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.core.registry.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

class CommonCauseDetectorTest {
  private static final int CLIENTS = 1_000;
  private final ShardFixture f = new ShardFixture();
  private final int[] rows = new int[CLIENTS];
  private long holdNanos;

  private void fleet(String zoneA, String zoneB) {
    for (int n = 0; n < CLIENTS; n++) {
      String zone = n % 2 == 0 ? zoneA : zoneB;
      rows[n] =
          f.register(new ClientSpec("c" + n, n + 1, 1, Transport.UDP, SECOND, false, "", zone));
    }
    beats(30, n -> true);
  }

  private void beats(int seconds, IntPredicate who) {
    for (int second = 0; second < seconds; second++) {
      for (int slice = 0; slice < 10; slice++) {
        f.pass(SECOND / 10);
        for (int n = slice; n < CLIENTS; n += 10) {
          if (who.test(n)) {
            f.shard.onBeat(rows[n], -1, f.now);
          }
        }
      }
    }
  }

  private long published(Verdict verdict, long from, long to) {
    return f.changes.stream()
        .filter(c -> c.to() == verdict && c.atNanos() >= from && c.atNanos() < to)
        .count();
  }

  @Test
  void shouldSuspectHalfACohortAtOnceAndConvictItSlowly() {
    fleet("", "");
    long start = f.now;
    beats(10, n -> n % 2 == 0);
    assertThat(published(SUSPECT, start, start + 3 * SECOND)).isEqualTo(CLIENTS / 2);
    // The limit is 1 % of the live clients per second, about ten.
    assertThat(published(DEAD, start, start + 10 * SECOND)).isBetween(20L, 100L);
    assertThat(f.shard.commonCauses()).isEqualTo(1);
    assertThat(f.shard.deadHeldBack()).isPositive();
    assertThat(f.last().reason())
        .matches(
            ".*; a common cause is likely: \\d+ of \\d+ clients with the same profile and transport"
                + " are silent, so DEAD verdicts are limited to (9|10) per second");
    for (int row : rows) {
      if (f.shard.verdict(row) == SUSPECT) {
        assertThat(f.shard.snapshot(row, f.now).reason())
            .contains("same profile and transport are silent");
      }
    }
  }

  @Test
  void shouldNotDelayNamedClientsForSilentAnonymousOnes() {
    for (int n = 0; n < 200; n++) {
      f.register(new ClientSpec("tcp:" + n, 0, 0, Transport.TCP, SECOND, true));
    }
    int named = f.register(new ClientSpec("named", 0, 0, Transport.TCP, 2 * SECOND, false));

    f.pass(60 * SECOND);

    assertThat(f.shard.commonCauses()).isEqualTo(1);
    assertThat(f.shard.verdict(named)).isEqualTo(DEAD);
    assertThat(f.changes)
        .filteredOn(c -> c.id().equals("named"))
        .noneMatch(c -> c.reason().contains("common cause"));
  }

  @Test
  void shouldNeverFreezeAndReleaseItself() {
    fleet("", "");
    long start = f.now;
    beats(150, n -> n % 2 == 0);
    assertThat(f.shard.count(DEAD)).isEqualTo(CLIENTS / 2);
    assertThat(f.shard.count(ALIVE)).isEqualTo(CLIENTS / 2);
    assertThat(published(DEAD, start, start + 30 * SECOND)).isBetween(100L, 300L);
    long second = f.now;
    beats(15, n -> n % 2 == 0 && n != 4);
    assertThat(published(DEAD, second, f.now)).isEqualTo(1);
    assertThat(f.last().reason()).doesNotContain("common cause");
  }

  @Test
  void shouldForgetItWhenTheyComeBack() {
    fleet("", "");
    beats(8, n -> n % 2 == 0);
    int dead = f.shard.count(DEAD);
    beats(3, n -> true);
    assertThat(f.shard.count(ALIVE)).isEqualTo(CLIENTS);
    assertThat(dead).isLessThan(100);
    assertThat(f.verdicts("c1")).startsWith(ALIVE, SUSPECT).endsWith(ALIVE);
  }

  @Test
  void shouldNotSlowOneClientAlone() {
    fleet("", "");
    long start = f.now;
    beats(8, n -> n != 17);
    assertThat(f.verdicts("c17")).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.last().atNanos() - start).isLessThan(7 * SECOND);
    assertThat(f.shard.deadHeldBack()).isZero();
  }

  @Test
  void shouldSlowAZoneWithoutSlowingTheOthers() {
    fleet("a", "b");
    long start = f.now;
    beats(12, n -> n % 2 == 0 && n != 40);
    assertThat(f.verdicts("c40")).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.changes.stream().filter(c -> c.id().equals("c40") && c.to() == DEAD))
        .allMatch(c -> !c.reason().contains("common") && c.atNanos() - start < 7 * SECOND);
    assertThat(f.shard.count(SUSPECT)).isGreaterThan(CLIENTS / 2 - 100);
    assertThat(f.last().reason()).contains("in zone b are silent");
  }

  @Test
  void shouldFallBackToTheCohortForZonesTooSmallToTell() {
    for (int n = 0; n < CLIENTS; n++) {
      String zone = "z" + n / 5;
      rows[n] =
          f.register(new ClientSpec("c" + n, n + 1, 1, Transport.UDP, SECOND, false, "", zone));
    }
    assertThat(f.shard.zonesRefused()).isZero();
    beats(30, n -> true);
    beats(10, n -> n % 2 == 0);
    assertThat(f.shard.count(DEAD)).isLessThan(100);
    assertThat(f.shard.commonCauses()).isEqualTo(1);
  }

  @Test
  void shouldGiveACrowdTimeToConnectAgain() {
    for (int n = 0; n < 100; n++) {
      rows[n] = f.register(ShardFixture.tcp("c" + n, false, SECOND));
    }
    for (int n = 0; n < 50; n++) {
      f.shard.onClosed(rows[n], f.now);
    }
    assertThat(f.shard.count(SUSPECT)).isEqualTo(50);
    // A single client would be DEAD after three seconds.
    halfBeats(14, n -> n >= 50);
    assertThat(f.shard.count(DEAD)).isZero();
    halfBeats(5, n -> n < 45 || n >= 50);
    assertThat(f.shard.count(DEAD)).isEqualTo(5);
    assertThat(f.shard.count(ALIVE)).isEqualTo(95);
  }

  @Test
  void shouldWaitForTheLastOfACrowdThatABusyNodeKeptWaiting() {
    closeWhileBehind(50);
    halfBeats(14, n -> n >= 50);
    halfBeats(10, n -> n >= 5);
    holdNanos = 0;
    halfBeats(11, n -> n >= 5);
    assertThat(f.shard.count(DEAD)).isZero();
    halfBeats(3, n -> n >= 2);
    assertThat(f.shard.count(DEAD)).isEqualTo(2);
  }

  @Test
  void shouldConvictTheLastOfACrowdAlthoughTheNodeStaysBusy() {
    closeWhileBehind(50);
    halfBeats(70, n -> n >= 2);
    assertThat(f.shard.count(DEAD)).isEqualTo(2);
  }

  @Test
  void shouldNotWaitForAFewClosedConnections() {
    closeWhileBehind(2);
    halfBeats(19, n -> n >= 2);
    assertThat(f.shard.count(DEAD)).isEqualTo(2);
  }

  @Test
  void shouldNotWaitForTheCrowdOfAnotherGroup() {
    int lone = f.register(ShardFixture.udp("lone", 1));
    f.shard.onClosed(lone, f.now);
    closeWhileBehind(50);
    halfBeats(19, n -> true);
    assertThat(f.shard.verdict(lone)).isEqualTo(DEAD);
  }

  @Test
  void shouldWaitForTheLastClientsOfALostNode() {
    closeWhileBehind(0);
    for (int n = 0; n < 50; n++) {
      f.shard.onAccessNodeLost(rows[n], "n2", f.now);
    }
    holdNanos = SECOND;
    halfBeats(8, n -> n >= 50);
    halfBeats(20, n -> n >= 5);
    assertThat(f.shard.count(DEAD)).isZero();
    holdNanos = 0;
    halfBeats(14, n -> n >= 2);
    assertThat(f.shard.count(DEAD)).isEqualTo(2);
  }

  private void closeWhileBehind(int connections) {
    for (int n = 0; n < 100; n++) {
      rows[n] = f.register(ShardFixture.tcp("c" + n, false, SECOND));
    }
    for (int n = 0; n < connections; n++) {
      f.shard.onClosed(rows[n], f.now);
    }
    holdNanos = 15 * SECOND;
  }

  @Test
  void shouldConvictACrowdThatDoesNotConnectAgain() {
    for (int n = 0; n < 100; n++) {
      rows[n] = f.register(ShardFixture.tcp("c" + n, false, SECOND));
    }
    for (int n = 0; n < 50; n++) {
      f.shard.onClosed(rows[n], f.now);
    }
    halfBeats(20, n -> n >= 50);
    assertThat(f.shard.count(DEAD)).isBetween(1, 10);
    halfBeats(60, n -> n >= 50);
    assertThat(f.shard.count(DEAD)).isEqualTo(50);
  }

  private void halfBeats(int seconds, IntPredicate who) {
    for (int step = 0; step < 2 * seconds; step++) {
      f.shard.holdVerdicts(holdNanos);
      f.pass(SECOND / 2);
      for (int n = 0; n < 100; n++) {
        if (who.test(n)) {
          f.shard.onBeat(rows[n], -1, f.now);
        }
      }
    }
  }

  @Test
  void shouldNotCountTheDeadNorTheGone() {
    fleet("west", "west");
    for (int n = 0; n < 100; n++) {
      f.shard.onGoodbye(rows[n], f.now);
    }
    beats(4, n -> n >= 200);
    f.pass(SECOND / 10);
    beats(3, n -> n >= 200);

    int dead = f.shard.count(DEAD);
    assertThat(dead).isPositive();
    assertThat(f.changes)
        .filteredOn(c -> c.to() == DEAD)
        .last()
        .matches(c -> c.reason().contains((101 - dead) + " of " + (901 - dead) + " in zone west"));
  }
}
