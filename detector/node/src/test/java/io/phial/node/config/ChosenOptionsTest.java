package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** A default follows the schedule, and a chosen value stays, also after it was stored. */
class ChosenOptionsTest {
  private static String graceAt30s(Map<String, String> stored) {
    Expectation before = Expectation.ofStored("job", stored);
    return Expectation.of("job", before.editedBy(Map.of("interval", "30s")))
        .scheduleOptions()
        .get("grace");
  }

  private static Map<String, String> store(Map<String, String> options) {
    return Expectation.of("job", options).storedOptions();
  }

  @Test
  void shouldStoreNoDefaultGrace() {
    assertThat(store(Map.of("interval", "24h"))).containsOnlyKeys("interval", "min");
    assertThat(graceAt30s(store(Map.of("cron", "0 3 * * *")))).isEqualTo("15s");
  }

  @Test
  void shouldKeepAChosenGraceThatEqualsTheDefault() {
    assertThat(graceAt30s(store(Map.of("interval", "24h", "grace", "12h")))).isEqualTo("12h");
  }

  @Test
  void shouldTellTheDefaultFromAChosenGraceInWhatEarlierVersionsStored() {
    var usual = Map.of("interval", "1d", "grace", "12h", "min", "0");

    assertThat(Expectation.ofStored("job", usual).effectiveOptions()).isEqualTo(usual);
    assertThat(graceAt30s(usual)).isEqualTo("15s");
    assertThat(graceAt30s(Map.of("interval", "1d", "grace", "5m", "min", "0"))).isEqualTo("5m");
  }

  @Test
  void shouldKeepOnlyAChosenTimeoutWhenTheIntervalGrows() {
    Map<String, String> slower = Map.of("interval", "1m");
    Expectation usual = Entries.probe("www https://h/ interval=2s");
    Expectation chosen = Entries.probe("www https://h/ interval=2s timeout=2s");

    assertThat(usual.editedBy(slower)).doesNotContainKey("timeout");
    assertThat(Expectation.ofStored("www", chosen.storedOptions()).editedBy(slower))
        .containsEntry("timeout", "2s");
  }
}
