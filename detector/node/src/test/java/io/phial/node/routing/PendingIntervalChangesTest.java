package io.phial.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PendingIntervalChangesTest {
  private final PendingIntervalChanges intervals = new PendingIntervalChanges();

  @Test
  void shouldGiveAnIntervalOnce() {
    intervals.put(7, 65_535, 4_000, 0);
    assertThat(intervals.take(7, 0)).isEqualTo(4_000);
    assertThat(intervals.take(7, 0)).isZero();
  }

  @Test
  void shouldGiveNoOldIntervalToAClientThatComesBackFromAnotherNode() {
    intervals.put(7, 1, 4_000, 0);
    assertThat(intervals.take(7, 101)).isZero();
  }
}
