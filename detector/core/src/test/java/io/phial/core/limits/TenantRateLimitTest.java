package io.phial.core.limits;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;

class TenantRateLimitTest {
  private static final int TENANTS_MAX = 64;

  private static TenantRateLimit admission(int perSecondMax, long nowNanos) {
    return new TenantRateLimit(perSecondMax, SECOND, TENANTS_MAX, nowNanos);
  }

  @Test
  void shouldLetACrowdInWithinTheTimeThatTheLimitNeeds() {
    TenantRateLimit admission = admission(2_000, -5);
    PriorityQueue<Long> comes = new PriorityQueue<>();
    for (int i = 0; i < 30_000; i++) {
      comes.add(i * SECOND / 30_000);
    }
    int refusals = 0;
    long now = 0;
    int[] inSecond = new int[100];
    while (!comes.isEmpty()) {
      now = comes.remove();
      int retry = admission.retryAfterMillis("c", now);
      if (retry > 0) {
        refusals++;
        comes.add(now + retry * MILLI);
      } else {
        inSecond[(int) (now / SECOND)]++;
      }
    }
    assertThat(now).isLessThan(17 * SECOND);
    assertThat(refusals).as("most come back once").isLessThan(45_000);
    assertThat(inSecond[0]).isLessThanOrEqualTo(4_000);
    for (int second = 1; second < 13; second++) {
      assertThat(inSecond[second]).isBetween(1_500, 2_100);
    }
  }

  @Test
  void shouldSpreadACrowdThatIsLongerThanTheLongestWait() {
    TenantRateLimit admission = admission(1_000, 0);
    PriorityQueue<Long> comes = new PriorityQueue<>();
    for (int i = 0; i < 200_000; i++) {
      comes.add(i * SECOND / 200_000);
    }
    int[] inSecond = new int[1_000];
    long now = 0;
    while (!comes.isEmpty()) {
      now = comes.remove();
      inSecond[(int) (now / SECOND)]++;
      int retry = admission.retryAfterMillis("c", now);
      if (retry > 0) {
        comes.add(now + retry * MILLI);
      }
    }
    assertThat(now).isLessThan(202 * SECOND);
    inSecond[0] = 0;
    assertThat(Arrays.stream(inSecond).max().orElseThrow())
        .as("most that come back in one second, where 1,000 are admitted")
        .isLessThan(10_000);
  }

  @Test
  void shouldNotLetOneTenantCrowdTheOthersOut() {
    TenantRateLimit admission = admission(1_000, 0);
    int greedy = 0;
    for (int i = 0; i < 5_000; i++) {
      greedy += admission.retryAfterMillis("greedy/" + i, 1) == 0 ? 1 : 0;
    }
    assertThat(greedy).isEqualTo(900);
    assertThat(admission.retryAfterMillis("modest/1", 1)).isZero();
    assertThat(admission.retryAfterMillis("none", 1)).isZero();
    assertThat(admission.retryAfterMillis("greedy/1", 1)).isEqualTo(4_102);
  }

  @Test
  void shouldLetOthersInDuringTheStormOfATenant() {
    TenantRateLimit admission = admission(1_000, 0);
    int greedy = 0;
    int sentAway = 0;
    for (int milli = 0; milli < 10_000; milli++) {
      for (int i = 0; i < 10; i++) {
        greedy += admission.retryAfterMillis("greedy/" + i, milli * MILLI) == 0 ? 1 : 0;
      }
      if (milli % 20 == 0) {
        sentAway += admission.retryAfterMillis("modest/1", milli * MILLI) == 0 ? 0 : 1;
      }
    }
    assertThat(sentAway).isZero();
    assertThat(greedy).as("it takes what the others leave").isBetween(9_000, 11_000);
  }

  @Test
  void shouldSendNobodyAwayForLongerThanTheLimitAndKeepFewTenants() {
    TenantRateLimit admission = admission(1, 0);
    int longest = 0;
    for (int i = 0; i < 3 * TENANTS_MAX; i++) {
      longest = Math.max(longest, admission.retryAfterMillis("t" + i + "/c", 1));
    }
    assertThat(longest).isEqualTo(TenantRateLimit.RETRY_MILLIS_MAX);
  }

  @Test
  void shouldKeepAReserveThroughALongPeriod() {
    var limit = new TenantRateLimit(100, 600 * SECOND, TENANTS_MAX, 0);
    int greedy = 0;
    for (int second = 0; second <= 600; second++) {
      greedy += limit.retryAfterMillis("greedy/1", second * SECOND) == 0 ? 1 : 0;
    }

    assertThat(greedy).isBetween(185, 200);
    for (int i = 0; i < 9; i++) {
      assertThat(limit.retryAfterMillis("modest/" + i, 600 * SECOND)).isZero();
    }
  }
}
