package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Event;
import java.util.List;
import org.junit.jupiter.api.Test;

class FaultLogTest {
  private final FaultLog log = new FaultLog();

  private boolean isFalse(String kind, String to, long at) {
    return log.isFalseDead(
        new ObservedVerdict("n1", new VerdictEvent(at, kind, "x", "", to, "", ""), 0));
  }

  @Test
  void shouldAcceptDeadOnlyFromEachFaultToItsRecovery() {
    log.well("node", "x", 50);
    log.ill("node", "x", 100);
    log.well("node", "x", 200);
    log.ill("node", "x", 300);

    assertThat(List.of(100, 199, 9_999)).noneMatch(at -> isFalse("node", "DEAD", at));
    assertThat(List.of(5, 99, 200, 250)).allMatch(at -> isFalse("node", "DEAD", at));
    assertThat(isFalse("node", "SUSPECT", 5)).isFalse();
    assertThat(isFalse("client", "DEAD", 150)).isTrue();
    assertThat(log.events().map(Event::atMillis)).containsExactly(100L, 200L, 300L);
  }
}
