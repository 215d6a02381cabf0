package io.phial.node.ingress.udp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SessionRateLimitTest {
  private static final long MILLI = 1_000_000;
  // The clock wraps during each test.
  private static final long START = Long.MAX_VALUE - 500 * MILLI;

  private final SessionRateLimit limit = new SessionRateLimit(0x9E37_79B9_7F4A_7C15L, START);

  @Test
  void shouldPassTheFastestClientWhileItsBeatsAreReplayed() {
    int replays = 0;
    for (int beat = 1; beat <= 1_000; beat++) {
      long nowNanos = START + beat * 10L * MILLI;
      assertThat(limit.permits(1, 7, beat, nowNanos)).isTrue();
      for (int old = 1; old <= beat; old++) {
        replays += limit.permits(1, 7, old, nowNanos) ? 1 : 0;
      }
    }
    assertThat(replays).isLessThanOrEqualTo(256 + 1_280);
  }

  @Test
  void shouldLimitFloodsAmongAFleetAndPassTheFleet() {
    int flooded = 0;
    int refused = 0;
    for (int millis = 0; millis < 2_000; millis++) {
      long nowNanos = START + millis * MILLI;
      // 15,000 clients beat every 50 ms.
      for (int session = millis % 50; session < 15_000; session += 50) {
        refused += limit.permits(session, session + 1L, millis / 50, nowNanos) ? 0 : 1;
      }
      for (int i = 0; i < 100; i++) {
        flooded += limit.permits(-1 - i % 10, 7, millis * 10 + i / 10, nowNanos) ? 1 : 0;
      }
    }
    assertThat(refused).isZero();
    // Each of the ten floods gets 512, and a few more until it has an entry.
    assertThat(flooded).isBetween(5_000, 6_000);
  }
}
