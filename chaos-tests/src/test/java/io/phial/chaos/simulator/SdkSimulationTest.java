package io.phial.chaos.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.shard.ShardOptions;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SdkSimulationTest {
  private static final int CLIENTS = 80;
  private static final double SECONDS = 300;

  private static ShardOptions options(Map<String, String> settings) throws ConfigException {
    return CoreOptionsMapper.shard(ConfigLoader.load(null, Map.of(), settings).config());
  }

  @Test
  void shouldNeitherLoseTheLivingNorMissTheDead() throws ConfigException {
    ShardOptions options = options(Map.of());
    for (long seed = 1; seed <= 6; seed++) {
      SdkSimulation.Outcome outcome = SdkSimulation.play(seed, CLIENTS, SECONDS, options);
      // Phi 6, at which the profile game says DEAD, is wrong once in a million beats.
      assertThat(outcome.mistakes().stream().map(mistake -> mistake.split(" ", 2)[0]).distinct())
          .as("seed " + seed)
          .hasSizeLessThanOrEqualTo(1)
          .allMatch(id -> id.startsWith("game-"));
      assertThat(outcome.unnoticed()).as("seed " + seed).isZero();
      assertThat(outcome.detectionMillis().getCount()).as("seed " + seed).isEqualTo(CLIENTS / 10);
      assertThat(outcome.intervalChanges()).as("seed " + seed).isPositive();
      assertThat(outcome.suspectShare()).as("seed " + seed).isLessThan(0.01);
    }
  }

  @Test
  void shouldDoTheSameWithTheSameSeed() throws ConfigException {
    ShardOptions options = options(Map.of());
    SdkSimulation.Outcome first = SdkSimulation.play(7, CLIENTS, SECONDS, options);
    assertThat(SdkSimulation.play(7, CLIENTS, SECONDS, options).fingerprint())
        .isEqualTo(first.fingerprint());
    assertThat(SdkSimulation.play(8, CLIENTS, SECONDS, options).fingerprint())
        .isNotEqualTo(first.fingerprint());
  }

  /** Proves that the faults matter: a shard with aggressive settings makes mistakes. */
  @Test
  void shouldNoticeMistakes() throws ConfigException {
    Map<String, String> hasty =
        Map.of(
            "profiles.game.suspect-phi", "1",
            "profiles.game.dead-phi", "1",
            "profiles.game.missed-beats-min", "1",
            "profiles.game.silence-min", "0s");
    SdkSimulation.Outcome outcome = SdkSimulation.play(1, CLIENTS, SECONDS, options(hasty));
    assertThat(outcome.mistakes()).isNotEmpty();
    assertThat(outcome.mistakes()).allMatch(mistake -> mistake.startsWith("game-"));
  }
}
