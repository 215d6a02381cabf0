package io.phial.chaos.claims;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Poll;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CpuHogTest {
  @Test
  void shouldBurnUntilItIsClosed() {
    CpuHog busy = CpuHog.start(Duration.ofMinutes(1));
    try (busy) {
      assertThat(busy.isBusy()).isTrue();
    }
    assertThat(busy.isBusy()).isFalse();
  }

  @Test
  void shouldEndByItselfAtItsLimit() throws InterruptedException {
    try (CpuHog busy = CpuHog.start(Duration.ofMillis(50))) {
      assertThat(Poll.until(Duration.ofSeconds(30), () -> !busy.isBusy())).isTrue();
    }
  }
}
