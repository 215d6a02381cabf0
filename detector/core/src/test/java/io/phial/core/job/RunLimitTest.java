package io.phial.core.job;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import org.junit.jupiter.api.Test;

class RunLimitTest {
  private static final long HOUR = 3_600 * SECOND;

  private static long limitNanos(long intervalNanos, long declaredNanos) {
    Job job = new Job();
    job.declare(
        ClientSpec.of("a").withSchedule(new Schedule("", "", intervalNanos, 0, declaredNanos)));
    job.onStart(0);
    return job.waitNanos(null);
  }

  @Test
  void shouldGiveARunAnHourAtMostUnlessItDeclaresMore() {
    assertThat(limitNanos(24 * HOUR, 0)).isEqualTo(HOUR);
    assertThat(limitNanos(HOUR, 0)).isEqualTo(HOUR / 2);
    assertThat(limitNanos(24 * HOUR, 5 * HOUR)).isEqualTo(5 * HOUR);
  }
}
