package io.phial.node.ingress.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class TopicsTest {
  private static final List<byte[]> TOPICS =
      List.of(
          "phial/beats/a%2Fb".getBytes(UTF_8),
          "phial/quiet/a".getBytes(UTF_8),
          "phial/beats/a%zz".getBytes(UTF_8),
          "$share/a/#".getBytes(UTF_8));

  @Test
  void shouldKeepIdsWithSeparatorsInOneLevel() {
    assertThat(Topics.beatOf("phial/beats/a%2Fb")).isEqualTo("a/b");
    assertThat(Topics.beatOf("phial/beats/100%")).isEqualTo("100%");
  }

  @Property(tries = 20_000)
  void shouldUnderstandOrPassOverAnyTopic(@ForAll long seed) {
    Fuzz fuzz = new Fuzz(seed);
    Fuzz.check(
        fuzz.bytes(TOPICS),
        bytes -> {
          String topic = new String(bytes, UTF_8);
          Topics.beatOf(topic);
          Topics.silenceOf(topic);
          Topics.isTopic(topic);
        });
  }
}
