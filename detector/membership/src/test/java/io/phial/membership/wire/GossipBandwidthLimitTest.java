package io.phial.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.membership.wire.GossipBandwidthLimit.TrafficClass;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GossipBandwidthLimitTest {
  private static final long SECOND = 1_000_000_000L;

  private final GossipBandwidthLimit budget = new GossipBandwidthLimit(1000);
  private long now = Long.MAX_VALUE - SECOND / 2;

  @Test
  void shouldLetRostersGiveWayFirstThenRumoursAndNeverBeats() {
    assertThat(budget.take(TrafficClass.EXCHANGE, 500, now)).isTrue();
    assertThat(budget.take(TrafficClass.EXCHANGE, 1, now)).isFalse();
    assertThat(budget.take(TrafficClass.RUMOURS, 500, now)).isTrue();
    assertThat(budget.take(TrafficClass.RUMOURS, 1, now)).isFalse();
    assertThat(budget.take(TrafficClass.BEATS, 300, now)).isTrue();

    now += SECOND / 2; // The clock wraps here.
    assertThat(budget.take(TrafficClass.RUMOURS, 201, now)).isFalse();
    assertThat(budget.take(TrafficClass.RUMOURS, 200, now)).isTrue();
  }

  @Test
  void shouldLetALargeRosterGoWhenNothingElseHasToWait() {
    assertThat(budget.take(TrafficClass.EXCHANGE, 3000, now)).isTrue();
    now += 2 * SECOND;
    assertThat(budget.take(TrafficClass.RUMOURS, 1, now)).isFalse();
    now += SECOND;
    assertThat(budget.take(TrafficClass.EXCHANGE, 3000, now)).isTrue();
  }

  @Test
  void shouldHoldTheRateOverTime() {
    long sent = 0;
    for (int i = 0; i < 10_000; i++) {
      now += SECOND / 1000;
      sent += budget.take(TrafficClass.RUMOURS, 50, now) ? 50 : 0;
    }
    assertThat(sent).isBetween(10_000L, 11_000L);
  }

  @Test
  void shouldKnowEveryFramesShare() {
    Frame.SenderId by = new Frame.SenderId("n1", 1, 1);
    assertThat(GossipBandwidthLimit.shareOf(new Frame.Leave(by))).isEqualTo(TrafficClass.BEATS);
    assertThat(GossipBandwidthLimit.shareOf(new Frame.Gossip(by, 0, List.of())))
        .isEqualTo(TrafficClass.RUMOURS);
    assertThat(GossipBandwidthLimit.shareOf(new Frame.Sync(by, true, List.of())))
        .isEqualTo(TrafficClass.EXCHANGE);
  }

  @Test
  void shouldRefuseToStandStill() {
    assertThatThrownBy(() -> new GossipBandwidthLimit(0)).hasMessageContaining("1 or more, was 0");
  }
}
