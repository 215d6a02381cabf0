package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.client.access.SecretVariables;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SecretVariablesTest {
  @Test
  void shouldKeepEverySecretSettingFromATokenCommand() {
    Map<String, String> environment = new HashMap<>(Map.of("PHIAL_NODE", "a", "PATH", "/bin"));
    Settings.all().stream()
        .filter(setting -> setting.kind().holdsSecrets())
        .forEach(setting -> environment.put(setting.environmentName(), "hush"));

    SecretVariables.removeFrom(environment);

    assertThat(environment).containsOnlyKeys("PHIAL_NODE", "PATH");
  }
}
