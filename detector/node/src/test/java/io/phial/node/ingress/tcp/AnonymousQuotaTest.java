package io.phial.node.ingress.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AnonymousQuotaTest {
  private static final long HOUR = 3_600_000_000_000L;
  private final AnonymousQuota<Integer> quota = new AnonymousQuota<>(1_000);

  @Test
  void shouldLimitNumberAndRatePerAddress() {
    for (int i = 0; i < AnonymousQuota.PER_SOURCE_MAX; i++) {
      assertThat(quota.charge(i, "a", 0)).isNull();
    }
    quota.release(0);

    assertThat(quota.charge(100, "a", 0)).as("too soon").isNotNull();
    assertThat(quota.charge(101, "b", 0)).isNull();
    assertThat(quota.charge(102, "a", HOUR)).isNull();
    assertThat(quota.charge(103, "a", HOUR)).as("too many").isNotNull();
    assertThat(quota.charge(1, "a", HOUR)).as("already counted").isNull();
  }
}
