package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.wire.Endpoint;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressSettingsTest {
  @Test
  void shouldAcceptUnderscoresInHostsAndCommasInPaths() {
    assertThat(Settings.JOIN.kind().parse("app_node_1:7946,b_2")).hasSize(2);
    assertThat(Settings.WEBHOOKS_URLS.kind().parse("http://a_b:90/x?to=c,d,https://[::1]/y,"))
        .containsExactly("http://a_b:90/x?to=c,d", "https://[::1]/y");
    assertThat(
            Settings.PROBE_TARGETS
                .kind()
                .parse("a http://a_1/?x=1,2 expect=204,b http://b/3,4,c tcp://c_1:5"))
        .extracting(target -> target.host() + target.path())
        .containsExactly("a_1/?x=1,2", "b/3,4", "c_1");
  }

  @ParameterizedTest
  @CsvSource({
    "join,a;b,;",
    "webhooks.urls,http://a^b/,^",
    "webhooks.urls,http://a/{b},{",
    "probe.targets,a tcp://b!:1,!"
  })
  void shouldNameTheWrongCharacter(String setting, String value, String character) {
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(), Map.of(setting, value)))
        .hasMessageContainingAll(setting, "character '" + character + "'");
  }

  @Test
  void shouldNotMistakeAListForOneHost() {
    assertThatThrownBy(() -> Endpoint.parse("a:1,b:2")).hasMessageContaining("character ','");
  }
}
