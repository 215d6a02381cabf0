package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class SentAwayTest {
  private static final long SECOND = 1_000_000_000L;

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final SentAway sentAway = new SentAway(2);

  @Test
  void shouldCountWhomItForgetsBeforeTheyAreExpectedBack() {
    sentAway.meter(meters);
    sentAway.put("short", 1_000, 0);
    sentAway.put("long", 60_000, 0);
    sentAway.put("later", 60_000, 2 * SECOND);
    assertThat(forgotten()).as("it was expected back by then").isZero();
    sentAway.put("last", 60_000, 2 * SECOND);
    assertThat(forgotten()).isEqualTo(1);
    assertThat(sentAway.of("long", 2 * SECOND)).isEqualTo(Whereabouts.UNKNOWN);
    assertThat(sentAway.of("later", 3 * SECOND).waitMillis()).isPositive();
  }

  private double forgotten() {
    return meters.get(Strangers.FULL).tag("table", "sent_away").functionCounter().count();
  }
}
