package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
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
    "h/+/{id}/state,h/x/a/config,"
  })
  void shouldFindTheIdInATopic(String pattern, String topic, String id) {
    assertThat(TopicPattern.parse(pattern, false).idIn(topic.split("/", -1))).isEqualTo(id);
  }

  @ParameterizedTest
  @CsvSource({
    "url,http://host",
    "url,mqtt://me:hidden@host",
    "url,mqtt://host:0",
    "topics,tele/#",
    "topics,#/{id}",
    "topics,a{id}",
    "topics,$share/group/tele/{id}",
    "topics,{id} grace=1h",
    "topics,{id} interval=2d",
    "topics,{id} payload=x",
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
