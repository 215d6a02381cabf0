package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerSettingsTest {
  @ParameterizedTest
  @CsvSource({
    "tele/{id}/#,tele/a/b/c,a",
    "tele/{id}/#,tele/a,a",
    "z/{id},z/a/set,",
    "h/+/{id}/state,h/x/Living Room/state,Living Room",
    "h/+/{id}/state,h/x/a/config,",
    "z/{id...},z/kitchen/light,kitchen/light",
    "z/{id...},z,",
    "z/{id...}/state,z/a/b/state,a/b",
    "z/{id...}/state,z/a/b/states,",
    "z/.../{id},z/a/b/c,c",
    "a.b/{id},axb/c,"
  })
  void shouldFindTheIdInATopic(String pattern, String topic, String id) {
    assertThat(beats(pattern).idIn(topic)).isEqualTo(id);
  }

  private static TopicPattern beats(String pattern) {
    return TopicPattern.parse(pattern + " interval=learn", TopicPattern.Kind.BEATS);
  }

  @ParameterizedTest
  @CsvSource({"t/{id}/#,t/+/#", "z/{id...}/state,z/#", "{id}/.../x,+/#", "a.../{id},a.../+"})
  void shouldSubscribeToAllTopicsThatMayMatch(String pattern, String filter) {
    assertThat(beats(pattern).filter()).isEqualTo(filter);
  }

  @ParameterizedTest
  @CsvSource({
    "'','','',*",
    "'',home/,home/,home/*",
    "k.json,'',mqtt/,mqtt/*",
    "k.json,a/b/,a/b/,a/b/*"
  })
  void shouldKeepToItsOwnPrefixByDefault(String jwks, String given, String prefix, String published)
      throws ConfigException {
    var flags =
        Map.of("mqtt.broker.url", "mqtt://b", "auth.jwks", jwks, "mqtt.broker.prefix", given);
    assertThat(ConfigLoader.load(null, Map.of(), flags).config().protocols().broker())
        .extracting(BrokerSettings::prefix, BrokerSettings::published)
        .containsExactly(prefix, List.of(published));
  }

  @ParameterizedTest
  @CsvSource({
    "url,http://host",
    "url,mqtt://me:hidden@host",
    "url,mqtt://host:0",
    "topics,tele/# interval=1m",
    "topics,#/{id} interval=1m",
    "topics,a{id} interval=1m",
    "topics,$share/group/tele/{id} interval=1m",
    "topics,tele/{id}",
    "topics,{id} interval=learn grace=1h",
    "topics,{id} interval=8d grace=1h",
    "topics,{id} payload=x interval=1m",
    "topics,.../{id...} interval=1m",
    "topics,{id}/{id} interval=1m",
    "topics,{id} online=x interval=1m",
    "ignore-topics,z/{id}",
    "prefix,mqtt",
    "prefix,/",
    "prefix,tcp:a/",
    "will-topics,{id}/LWT",
    "password-file,/missing",
    "ca-file,/missing"
  })
  void shouldNameTheWrongSetting(String name, String value) {
    Map<String, String> flags = new HashMap<>(Map.of("mqtt.broker.url", "mqtts://my_broker"));
    flags.put("mqtt.broker." + name, value);
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(), flags))
        .hasMessageContaining("mqtt.broker." + name)
        .hasMessageNotContaining("hidden");
  }
}
