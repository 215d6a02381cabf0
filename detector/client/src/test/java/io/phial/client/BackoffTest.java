package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private static final long SECOND = 1_000_000_000L;

  private static long longest(long askedNanos, long intervalNanos) {
    Backoff backoff = new Backoff(new SplittableRandom(1));
    return LongStream.generate(() -> backoff.nextNanos(askedNanos, intervalNanos))
        .limit(200)
        .max()
        .orElseThrow();
  }

  @Test
  void shouldReturnAfterARefusalWhileTheNodeStillWaits() {
    assertThat(longest(SECOND, SECOND)).isBetween(9 * SECOND, 11 * SECOND);
  }

  @Test
  void shouldSpreadSlowClientsWidely() {
    assertThat(longest(0, 240 * SECOND)).isBetween(25 * SECOND, 30 * SECOND);
  }

  @Test
  void shouldRetrySoonOverUdpAfterALongOutage() {
    DrivenClient client =
        Phial.builder()
            .id("a")
            .nodes(List.of(new Endpoint("nodes", 1)))
            .driven((node, datagram) -> {});
    long now = 0;
    client.start(now);
    for (int i = 0; i < 100; i++) {
      assertThat(client.wakeAtNanos() - now).isBetween(1L, 2 * SECOND);
      now = client.wakeAtNanos();
      client.wake(now);
    }
  }
}
