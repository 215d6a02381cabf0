package io.phial.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FootingTest {
  @Test
  void shouldBeSureOnlyOnFirmFooting() {
    assertThat(new Footing(true, true, true).isPartial(false)).isFalse();
    assertThat(new Footing(true, true, true).isPartial(true)).isTrue();
    assertThat(new Footing(false, true, true).isPartial(false)).isTrue();
    assertThat(new Footing(true, false, true).isPartial(false)).isTrue();
    assertThat(new Footing(true, true, false).isPartial(false)).isTrue();
  }
}
