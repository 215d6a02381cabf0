package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EditDistanceTest {
  @Test
  void shouldCountEdits() {
    assertThat(EditDistance.distance("", "")).isZero();
    assertThat(EditDistance.distance("kitten", "sitting")).isEqualTo(3);
    assertThat(EditDistance.distance("abc", "")).isEqualTo(3);
    assertThat(EditDistance.distance("x".repeat(1_000_000), "y")).isEqualTo(100);
  }

  @Test
  void shouldMakeAHostNameALabel() {
    assertThat(HostName.label("web-1.example.org\n")).isEqualTo("web-1");
    assertThat(HostName.label("")).isEqualTo("node");
    assertThat(HostName.label("a b")).isEqualTo("a-b");
    assertThat(HostName.label("x".repeat(99))).hasSize(64);
  }
}
