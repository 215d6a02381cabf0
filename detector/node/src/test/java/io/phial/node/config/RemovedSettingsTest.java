package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that removed settings are rejected by name and that their limits are now derived. */
class RemovedSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "PHIAL_GOSIP_PORT,did you mean PHIAL_GOSSIP_PORT?",
    "PHIAL_GOSSIP_SEEDS,is not a setting",
    "PHIAL_CLIENTS_QUEUE_MAX,lists the settings",
    "PHIAL_PROFILES_TAXI_IDS,is not a setting"
  })
  void shouldRefuseAnUnknownVariableWithoutShowingItsValue(String name, String advice) {
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(name, "hidden"), Map.of()))
        .hasMessageContainingAll(name, advice)
        .hasMessageNotContaining("hidden");
  }

  @ParameterizedTest
  @CsvSource({
    "PHIAL_PORT,udp://10.0.0.1:7070",
    "PHIAL_SERVICE_HOST,10.0.0.1",
    "PHIAL_HTTP_SERVICE_PORT,80",
    "PHIAL_TCP_SERVICE_PORT_TCP_TLS,7443",
    "PHIAL_PORT_80_TCP,tcp://10.0.0.1:80",
    "PHIAL_UDP_PORT_7070_UDP_PORT,7070",
    "PHIAL_AGENT_ZONE,a"
  })
  void shouldIgnoreVariablesOfKubernetesAndTheAgent(String name, String value)
      throws ConfigException {
    assertThat(ConfigLoader.load(null, Map.of(name, value), Map.of()).warnings())
        .noneMatch(warning -> warning.contains(name));
  }

  @ParameterizedTest
  @CsvSource({"0,100", "1,100", "4,400", "8589934591,1000"})
  void shouldScaleWithinBounds(long units, int limit) {
    assertThat(DerivedLimits.scaled(100, units)).isEqualTo(limit);
  }

  @Test
  void shouldDeriveLimitsFromSettings() throws ConfigException {
    Map<String, String> flags =
        Map.of(
            "clients.registrations-per-second-max",
            "50000",
            "member.stability",
            "10s",
            "http.event-keep-alive",
            "5m",
            "profiles.iot.payload-bytes-max",
            "1000");
    NodeConfig config = ConfigLoader.load(null, Map.of(), flags).config();
    assertThat(config.udp().registrationsPerSecondMax()).isEqualTo(50_000);
    assertThat(config.clients().tenantPerSecondMax()).isEqualTo(50_000);
    assertThat(config.cluster().operationTimeout()).hasSeconds(15);
    assertThat(config.http().idleTimeout()).hasMinutes(10);
    assertThat(config.protocols().payloads().bytesMax()).isEqualTo(1000);
  }
}
