package io.phial.core.overload;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.PriorityQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdmissionControlTest {
  private long now = -5 * SECOND;

  private final AdmissionControl admission = new AdmissionControl(100, now);

  private long admitted(String tenant, boolean isDatagram, int count) {
    return IntStream.range(0, count)
        .filter(i -> admission.admit(tenant + "/" + i, isDatagram, now) == 0)
        .count();
  }

  private void pass(int steps, long ageNanos) {
    for (int i = 0; i < steps; i++) {
      now += AdmissionControl.STEP_NANOS;
      admission.onTick(ageNanos + i, false, now);
    }
  }

  /** Each registration waits for a server with this rate. Refused clients return as told. */
  @ParameterizedTest
  @ValueSource(ints = {200, 2_000, 20_000})
  void shouldKeepANodeOfAnySpeedBusyButNotBehind(int perSecond) {
    int fleet = 30 * perSecond;
    PriorityQueue<Long> dueMillis = new PriorityQueue<>();
    IntStream.range(0, fleet).forEach(i -> dueMillis.add(3_000L * i / fleet));
    double queued = 0;
    double longestSeconds = 0;
    long rounds = 0;
    long millis = 0;
    for (; !dueMillis.isEmpty(); millis += 10, now += 10 * MILLI) {
      for (; !dueMillis.isEmpty() && dueMillis.peek() <= millis; rounds++) {
        dueMillis.remove();
        int delayMillis = admission.admit("fleet/a", true, now);
        queued += delayMillis == 0 ? 1 : 0;
        if (delayMillis > 0) {
          dueMillis.add(millis + delayMillis);
        }
      }
      queued = Math.max(0, queued - perSecond / 100.0);
      longestSeconds = millis < 15_000 ? 0 : Math.max(longestSeconds, queued / perSecond);
      if (millis % 250 == 0) {
        admission.onTick((long) (queued / perSecond * SECOND), false, now);
      }
    }
    assertThat(millis).as("for 30 s of work").isLessThan(45_000);
    assertThat((double) rounds / fleet).as("rounds").isLessThan(5);
    assertThat(longestSeconds).as("the longest wait, once it has settled").isLessThan(1.5);
  }

  @Test
  void shouldKeepAReserveForOtherTenants() {
    assertThat(admitted("fleet", true, 5_000)).isEqualTo(AdmissionControl.STOCK);
    assertThat(admission.screen("fleet/a", now)).isPositive();
    assertThat(admission.screen("shop/a", now)).isZero();
    assertThat(admitted("shop", true, 5_000)).isEqualTo(AdmissionControl.RESERVE);
  }

  @Test
  void shouldServeConnectionsBeforeDatagramsButNotWithoutEnd() {
    admitted("fleet", true, 5_000);
    assertThat(admitted("fleet", false, 10_000)).isBetween(1_000L, 5_000L);
    assertThat(admission.screen("shop/a", now)).isZero();
    assertThat(admitted("shop", true, 1)).isOne();
  }

  @Test
  void shouldShareItsRateBetweenDatagramsAndRequests() {
    pass(1_000, 5 * SECOND);
    admitted("web", false, 10_000);
    admitted("fleet", true, 10_000);
    long requests = 0;
    long datagrams = 0;
    for (int i = 0; i < 1_000; i++, now += 10 * MILLI) {
      requests += admitted("web", false, 5);
      datagrams += admitted("fleet", true, 5);
    }
    assertThat(requests).isBetween(200L, 300L);
    assertThat(datagrams).isBetween(200L, 300L);
  }

  @Test
  void shouldAdmitSomeHoweverFarItIsBehind() {
    pass(1_000, 5 * SECOND);
    assertThat(admission.rate()).isEqualTo(AdmissionControl.RATE_MIN);
    assertThat(admitted("fleet", true, 10)).isEqualTo(10);
    pass(40, 0);
    assertThat(admission.rate()).isGreaterThan(AdmissionControl.RATE_MIN);
  }

  @Test
  void shouldNotLetForgedDatagramsKeepItRefusing() {
    admitted("fleet", true, 5_000);
    for (int i = 0; i < 20_000; i++) {
      now += MILLI / 10;
      admission.screen("fleet/forged", now);
    }
    assertThat(admission.screen("fleet/a", now)).isZero();
    assertThat(admitted("fleet", true, 1)).isOne();
  }

  @Test
  void shouldSendNobodyAwayForOverAMinuteAndForgetThoseThatAreDue() {
    int longestMillis = 0;
    for (int i = 0; i < 1_000_000; i++) {
      now += MILLI / 10;
      longestMillis = Math.max(longestMillis, admission.defer(now));
    }
    assertThat(longestMillis).isBetween(50_000, 60_000);
    assertThat(admission.waitNanos(now)).isBetween(50 * SECOND, 60 * SECOND);
    pass(250, 0);
    assertThat(admission.waiting()).isZero();
    assertThat(admission.defer(now)).isLessThanOrEqualTo(500);
  }
}
