package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NatTimeoutProbeTest {
  private static final long SECOND = 1_000_000_000L;

  private final NatTimeoutProbe.Cache cache = new NatTimeoutProbe.Cache();

  private NatTimeoutProbe probe(String network) {
    NatTimeoutProbe probe = new NatTimeoutProbe(30 * SECOND, 270 * SECOND, cache);
    probe.network(network);
    return probe;
  }

  /** Sends beats through a NAT with this idle timeout and returns the number lost. */
  private static int beat(NatTimeoutProbe probe, int beats, long limitNanos) {
    int lost = 0;
    for (int i = 0; i < beats; i++) {
      long silence = probe.intervalNanos();
      if (silence < limitNanos) {
        probe.onAnswered(silence);
      } else {
        probe.onUnanswered(silence);
        lost++;
      }
    }
    return lost;
  }

  @Test
  void shouldGrowToTheLongestWhereNothingIsInTheWay() {
    NatTimeoutProbe probe = probe("home");
    assertThat(probe.intervalNanos()).isEqualTo(30 * SECOND);
    assertThat(beat(probe, 40, Long.MAX_VALUE)).isZero();
    assertThat(probe.intervalNanos()).isEqualTo(270 * SECOND);
    assertThat(probe.limitSeconds()).as("none").isZero();
  }

  @Test
  void shouldStayBelowALimitAtThePriceOfOneBeat() {
    NatTimeoutProbe probe = probe("mobile");
    assertThat(beat(probe, 90, 140 * SECOND)).isEqualTo(1);
    assertThat(probe.intervalNanos()).isEqualTo(120 * SECOND);
    assertThat(probe.limitSeconds()).isEqualTo(120);
    assertThat(beat(probe, 200, 140 * SECOND)).as("tried again, rarely").isBetween(1, 3);
  }

  @Test
  void shouldRememberEachNetwork() {
    beat(probe("mobile"), 90, 140 * SECOND);
    assertThat(probe("mobile").intervalNanos()).isEqualTo(120 * SECOND);
    assertThat(probe("home").intervalNanos()).isEqualTo(30 * SECOND);
    for (int i = 0; i < NatTimeoutProbe.NETWORKS_MAX; i++) {
      probe("other" + i);
    }
    assertThat(probe("mobile").intervalNanos()).as("forgotten").isEqualTo(30 * SECOND);
  }

  @Test
  void shouldLearnNothingFromOneConnectionThatEndedSooner() {
    NatTimeoutProbe probe = probe("office");
    beat(probe, 40, Long.MAX_VALUE);
    for (int i = 0; i < 5; i++) {
      probe.onUnanswered(100 * SECOND);
      assertThat(beat(probe, 1, Long.MAX_VALUE)).isZero();
    }
    assertThat(probe.intervalNanos()).isEqualTo(270 * SECOND);
    probe.onUnanswered(100 * SECOND);
    probe.onUnanswered(100 * SECOND);
    assertThat(probe.intervalNanos()).isEqualTo(70 * SECOND);
  }

  @Test
  void shouldLearnNothingFromClientsWhoseConnectionsEndTogether() {
    NatTimeoutProbe one = probe("office");
    NatTimeoutProbe other = probe("office");
    beat(one, 40, Long.MAX_VALUE);
    for (int i = 0; i < 5; i++) {
      one.onUnanswered(100 * SECOND);
      other.onUnanswered(100 * SECOND);
      beat(one, 1, Long.MAX_VALUE);
      beat(other, 1, Long.MAX_VALUE);
    }
    assertThat(one.intervalNanos()).isEqualTo(270 * SECOND);
  }

  @Test
  void shouldLearnNothingFromBeatsThatCameSooner() {
    NatTimeoutProbe probe = probe("home");
    for (int i = 0; i < 50; i++) {
      probe.onAnswered(SECOND);
    }
    assertThat(probe.intervalNanos()).isEqualTo(30 * SECOND);
  }
}
