package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EnvironmentVariablesTest {
  @ParameterizedTest
  @CsvSource({
    "PHIAL_GOSIP_PORT,did you mean PHIAL_GOSSIP_PORT?",
    "PHIAL_GOSSIP_COLOUR,is not a setting",
    "PHIAL_NOTHING_OF_THE_KIND,lists the settings",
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
}
