package io.phial.chaos.checker.real;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StallWatchTest {
  private static List<String> after(long... delaysMillis) {
    List<String> stalls = new ArrayList<>();
    var watch = new StallWatch(stalls::add);
    long nowMillis = 0;
    for (long delayMillis : delaysMillis) {
      watch.onTimer(nowMillis, nowMillis + delayMillis);
      nowMillis += delayMillis;
    }
    return stalls;
  }

  @Test
  void shouldReportOneLongStall() {
    assertThat(after(10, 2_500)).containsExactly("the clients stood still for 2.50 s from 0.01 s");
  }

  @Test
  void shouldReportShorterStallsThatFollowEachOther() {
    assertThat(after(1_400, 1_400, 1_400))
        .containsExactly("the clients lacked processor time until 4.20 s");
  }

  @Test
  void shouldAcceptShorterStallsIfTheClientsCatchUpBetweenThem() {
    assertThat(after(1_400, 10, 1_400, 10, 1_400, 10, 1_400)).isEmpty();
  }
}
