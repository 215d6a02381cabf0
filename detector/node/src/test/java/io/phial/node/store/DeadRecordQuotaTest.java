package io.phial.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class DeadRecordQuotaTest {
  private final ClusterMeters meters = new ClusterMeters(new SimpleMeterRegistry());

  @Test
  void shouldLeaveSoManyInEachRetention() {
    long now = Long.MAX_VALUE - 3;
    DeadRecordQuota quota = new DeadRecordQuota(2, Duration.ofNanos(10), meters);
    assertThat(quota.take(now)).isTrue();
    assertThat(quota.take(now + 5)).isTrue();
    assertThat(quota.take(now + 9)).isFalse();
    assertThat(quota.take(now + 10)).isTrue();
    assertThat(quota.take(now + 19)).isTrue();
    assertThat(quota.take(now + 19)).isFalse();
    assertThat(meters.recordsLeftOut.count()).isEqualTo(2);
  }

  @Test
  void shouldLeaveNoneWithoutARetention() {
    assertThat(new DeadRecordQuota(2, Duration.ZERO, meters).take(1)).isFalse();
  }
}
