package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.controller.Blindness.Gap;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BlindnessTest {
  private static final Optional<Gap> SIGHT = Optional.empty();
  private static final Optional<Gap> AWAY = Optional.of(Gap.outage("away"));
  private static final Optional<Gap> LOADING = Optional.of(Gap.own("loading"));

  private final Blindness blindness = new Blindness(0);
  private long nowMillis;
  private boolean hasFailed;

  @ParameterizedTest
  @CsvSource({"60, false", "88, false", "92, true"})
  void shouldCountTheLoadAndTheFirstMinuteOnlyOnce(int seconds, boolean fails) {
    pass(LOADING, seconds);
    pass(SIGHT, 120);
    assertThat(hasFailed).isEqualTo(fails);
  }

  @ParameterizedTest
  @CsvSource({"44, false", "46, true"})
  void shouldAllowForARestartOfTheApiServer(int seconds, boolean fails) {
    pass(SIGHT, 200);
    pass(AWAY, seconds);
    assertThat(hasFailed).isEqualTo(fails);
    pass(SIGHT, seconds - 2);
    assertThat(blindness.isSettled()).isFalse();
    pass(SIGHT, 2);
    assertThat(blindness.isSettled()).isTrue();
    assertThat(hasFailed).isEqualTo(fails);
  }

  @ParameterizedTest
  @CsvSource({"2, 44, false", "10, 30, false", "10, 10, true", "30, 40, true"})
  void shouldAddUpGapsThatLeaveLittleSight(int awaySeconds, int sightSeconds, boolean fails) {
    pass(SIGHT, 200);
    for (int i = 0; i < 20; i++) {
      pass(AWAY, awaySeconds);
      pass(SIGHT, sightSeconds);
    }
    assertThat(hasFailed).isEqualTo(fails);
  }

  @Test
  void shouldNameTheOutageUntilItCanJudgeAgain() {
    pass(AWAY, 86_400);
    pass(LOADING, 10);
    pass(SIGHT, 50);
    assertThat(blindness.failure()).isEqualTo("blind: away");
    pass(SIGHT, 20);
    assertThat(blindness.failure()).isEmpty();
    assertThat(blindness.totalMillis()).isEqualTo(86_460_000);
  }

  private void pass(Optional<Gap> gap, int seconds) {
    for (int i = 0; i < seconds; i += 2) {
      nowMillis += 2_000;
      blindness.update(gap, nowMillis);
      hasFailed |= !blindness.failure().isEmpty();
    }
  }
}
