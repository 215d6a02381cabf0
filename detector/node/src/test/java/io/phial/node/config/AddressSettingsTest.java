package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressSettingsTest {
  @Test
  void shouldAcceptUnderscoresInHostsAndCommasInPaths() {
    assertThat(Settings.JOIN.kind().parse("app_node_1:7946,b_2")).hasSize(2);
    assertThat(Settings.WEBHOOKS_URLS.kind().parse("http://a_b:90/x?to=c,d,https://[::1]/y,"))
        .extracting(url -> url.uri().toString())
        .containsExactly("http://a_b:90/x?to=c,d", "https://[::1]/y");
    assertThat(
            Entries.of(
                "PHIAL_PROBE_TARGETS",
                "a http://a_1/?x=1,2 status=204,b http://b/3,4,c tcp://c_1:5"))
        .extracting(one -> one.probe().url().host() + one.probe().url().target())
        .containsExactly("a_1/?x=1,2", "b/3,4", "c_1/");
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

  @ParameterizedTest
  @CsvSource({
    "https://hooks.slack.com/services/hush,https://******.slack.com/******",
    "https://hush.m.example.net,https://******.example.net",
    "http://10.0.0.1:90/?key=hush,http://10.0.0.1:90/******",
    "http://hush:hush@chat/,http://******@chat"
  })
  void shouldListAUrlWithoutItsSecret(String url, String shown) throws ConfigException {
    var loaded =
        ConfigLoader.load(
            null,
            Map.of("PHIAL_WEBHOOKS_SECRET", "ab".repeat(32), "PHIAL_WEBHOOKS_URLS", url),
            Map.of("node.id", "n1"));
    assertThat(loaded.settings())
        .contains(new EffectiveSetting("webhooks.urls", shown, "environment PHIAL_WEBHOOKS_URLS"));
    assertThat(loaded.config().webhooks().toString()).doesNotContain("hush");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ftp://a/hush",
        "a/hush",
        "http://a/hush^",
        "http://u:hush/@a",
        "http://u:hush%@a"
      })
  void shouldRefuseAUrlWithoutQuotingIt(String url) {
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(), Map.of("webhooks.urls", url)))
        .hasMessageContaining("webhooks.urls must be")
        .hasMessageNotContaining("hush");
  }

  @Test
  void shouldNotMistakeAListForOneHost() {
    assertThatThrownBy(() -> Endpoint.parse("a:1,b:2")).hasMessageContaining("character ','");
  }
}
