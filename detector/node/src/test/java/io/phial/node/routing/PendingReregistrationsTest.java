package io.phial.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PendingReregistrationsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long HOUR = 3_600 * SECOND;

  private final PendingReregistrations reregistrations = new PendingReregistrations();

  @Test
  void shouldKnowASessionUntilItIsRegistered() {
    assertThat(reregistrations.contains(5)).isFalse();
    reregistrations.add(5, 0);
    assertThat(reregistrations.contains(5)).isTrue();
    assertThat(reregistrations.contains(6)).isFalse();
    reregistrations.remove(5);
    assertThat(reregistrations.contains(5)).isFalse();
  }

  @Test
  void shouldTellAClientWhoseNextBeatIsFarAway() {
    long begin = System.nanoTime();
    reregistrations.add(5, begin);
    reregistrations.sweep(begin + 24 * HOUR);
    assertThat(reregistrations.tell(5, System::nanoTime)).isTrue();
    assertThat(reregistrations.tell(5, System::nanoTime)).as("its ack may have been lost").isTrue();
    reregistrations.add(5, begin);
    reregistrations.sweep(System.nanoTime() + 31 * SECOND);
    assertThat(reregistrations.tell(5, System::nanoTime))
        .as("it has another session by now")
        .isFalse();
  }

  @Test
  void shouldForgetOldOnesAcrossTheEndOfTheClock() {
    long begin = Long.MAX_VALUE - 10 * SECOND;
    reregistrations.add(5, begin);
    reregistrations.add(6, begin + 20 * SECOND);
    reregistrations.sweep(begin + 25 * HOUR);
    assertThat(reregistrations.contains(5)).isTrue();
    reregistrations.sweep(begin + 25 * HOUR + SECOND);
    assertThat(reregistrations.contains(5)).isFalse();
    assertThat(reregistrations.contains(6)).isTrue();
  }

  @Test
  void shouldTellAClientAfterOthersFilledTheTable() {
    IntStream.rangeClosed(1, 1 << 18).forEach(session -> reregistrations.add(session, 0));
    reregistrations.add(-5, 0);
    assertThat(reregistrations.tell(-5, System::nanoTime)).isTrue();
    assertThat(reregistrations.tell(-5, System::nanoTime)).isFalse();
    assertThat(reregistrations.tell(-6, System::nanoTime)).isFalse();
  }

  @Test
  void shouldRememberABoundedNumber() {
    for (int session = 0; session <= 1 << 16; session++) {
      reregistrations.add(session, 0);
    }
    assertThat(reregistrations.contains((1 << 16) - 1)).isTrue();
    assertThat(reregistrations.contains(1 << 16)).isFalse();
  }
}
