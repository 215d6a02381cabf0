package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class RetryLaterClientsTest {
  private static final long SECOND = 1_000_000_000L;

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final RetryLaterClients sentAway = new RetryLaterClients(2);

  @Test
  void shouldCountWhomItForgetsBeforeTheyAreExpectedBack() {
    sentAway.meter(meters);
    sentAway.put("short", 1_000, 0);
    sentAway.put("long", 60_000, 0);
    sentAway.put("later", 60_000, 2 * SECOND);
    assertThat(forgotten()).as("it was expected back by then").isZero();
    sentAway.put("last", 60_000, 2 * SECOND);
    assertThat(forgotten()).isEqualTo(1);
    assertThat(sentAway.of("long", 2 * SECOND)).isEqualTo(ClientLocationReply.UNKNOWN);
    assertThat(sentAway.of("later", 3 * SECOND).waitMillis()).isPositive();
  }

  private double forgotten() {
    return meters
        .get(PendingReregistrations.FULL)
        .tag("table", "retry_later_clients")
        .functionCounter()
        .count();
  }
}
