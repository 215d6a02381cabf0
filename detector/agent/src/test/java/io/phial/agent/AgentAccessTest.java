package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentAccessTest {
  @ParameterizedTest
  @CsvSource({
    "Host, localhost:7171, true", "Host, [::1], true", "Sec-Fetch-Site, none, true",
    "Host, 127.0.0.1.evil.example, false", "Host, 10.0.0.1:7171, false", "Origin, null, false",
    "Sec-Fetch-Site, cross-site, false", "X-Forwarded-For, 10.0.0.1, false"
  })
  void shouldServeOnlyLocalPrograms(String name, String value, boolean isServed) {
    Headers request = new Headers();
    request.add(name, value);
    assertThat(LocalApiGuard.problem(request) == null).isEqualTo(isServed);
  }

  @Test
  void shouldUseTlsForBothPortsOfAllNodes() {
    for (String wrong : List.of("tls://a:1", "b:1:2,tls://a:1:2", "http://b,tls://a:1:2")) {
      assertThatThrownBy(() -> AgentConfig.load(List.of("--name=a", "--node=" + wrong), Map.of()))
          .hasMessageStartingWith("--node must");
    }
  }

  @Test
  void shouldRefuseATokenCommandThatItCannotRun() {
    List<String> arguments = List.of("--nodes=a", "--token-command=curl -u me:secret");
    assertThatThrownBy(() -> AgentConfig.load(arguments, Map.of()))
        .hasMessageContaining("--token-command must be the path")
        .hasMessageNotContaining("secret");
  }

  @Test
  void shouldNeverShowItsToken() throws Exception {
    AgentConfig config =
        AgentConfig.load(List.of("--nodes=a", "--name=a"), Map.of("PHIAL_AGENT_TOKEN", "secret"));
    assertThat(config.credentials().token()).isEqualTo("secret");
    assertThat(config.toString()).doesNotContain("secret");
    assertThatThrownBy(() -> AgentConfig.load(List.of("--token", "secret"), Map.of()))
        .hasMessageContaining("--token-file")
        .hasMessageNotContaining("secret");
  }
}
