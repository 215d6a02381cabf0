package io.phial.node.access.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicsTest {
  private static final List<byte[]> TOPICS =
      List.of(
          "phial/beats/a%2Fb".getBytes(UTF_8),
          "phial/quiet/a".getBytes(UTF_8),
          "phial/clients/+/status".getBytes(UTF_8),
          "phial/clients/a%zz/status".getBytes(UTF_8),
          "$share/a/#".getBytes(UTF_8));

  @ParameterizedTest
  @CsvSource({
    "a/b,a/b,true",
    "a/b,a/c,false",
    "a/+,a/b,true",
    "a/+,a,false",
    "a/+,a/,true",
    "a/+,a/b/c,false",
    "+,a,true",
    "+/+,/a,true",
    "/+,/a,true",
    "+,/a,false",
    "a/#,a,true",
    "a/#,a/b/c,true",
    "a/#,ab,false",
    "#,a/b,true",
    "#,$SYS/x,false",
    "+/x,$SYS/x,false",
    "$SYS/#,$SYS/x,true",
    "a/+/c,a//c,true",
    "a/b/#,a/b,true",
    "a/+/#,a/b,true",
    "a/+/#,a,false"
  })
  void shouldMatchAsMqttSays(String filter, String topic, boolean matches) {
    assertThat(Topics.matches(filter, topic)).isEqualTo(matches);
  }

  @Property
  void shouldMatchLikeLevelByLevel(@ForAll("levels") String filter, @ForAll("plain") String topic) {
    if (Topics.isFilter(filter) && !topic.isEmpty()) {
      assertThat(Topics.matches(filter, topic))
          .isEqualTo(matches(List.of(filter.split("/", -1)), List.of(topic.split("/", -1))));
    }
  }

  private static boolean matches(List<String> filter, List<String> topic) {
    if (filter.isEmpty()) {
      return topic.isEmpty();
    }
    if (filter.get(0).equals("#")) {
      return true;
    }
    return !topic.isEmpty()
        && (filter.get(0).equals("+") || filter.get(0).equals(topic.get(0)))
        && matches(filter.subList(1, filter.size()), topic.subList(1, topic.size()));
  }

  @Provide
  Arbitrary<String> levels() {
    return Arbitraries.strings().withChars("ab/+#").ofMinLength(1).ofMaxLength(8);
  }

  @Provide
  Arbitrary<String> plain() {
    return Arbitraries.strings().withChars("ab/").ofMaxLength(8);
  }

  @ParameterizedTest
  @CsvSource({"a#", "#/a", "a+/b", "+a"})
  void shouldRefuseMisplacedWildcards(String filter) {
    assertThat(Topics.isFilter(filter)).isFalse();
  }

  @Test
  void shouldKeepIdsWithSeparatorsInOneLevel() {
    assertThat(Topics.status("a/b+c#d%e")).isEqualTo("phial/clients/a%2Fb%2Bc%23d%25e/status");
    assertThat(Topics.statusOnlyOf("phial/clients/a%2Fb/status")).isEqualTo("a/b");
    assertThat(Topics.statusOnlyOf("phial/clients/+/status")).isNull();
    assertThat(Topics.beatOf("phial/beats/a%2Fb")).isEqualTo("a/b");
    assertThat(Topics.beatOf("phial/beats/100%")).isEqualTo("100%");
  }

  @Test
  void shouldTellWhichFiltersCanMatchStatuses() {
    assertThat(Topics.mayMatchStatuses("#")).isTrue();
    assertThat(Topics.mayMatchStatuses("phial/clients/#")).isTrue();
    assertThat(Topics.mayMatchStatuses("phial/clients/+/status")).isTrue();
    assertThat(Topics.mayMatchStatuses("phial/clients/x1/status")).isTrue();
    assertThat(Topics.mayMatchStatuses("+/+/+/+")).isTrue();
    assertThat(Topics.mayMatchStatuses("lwt/#")).isFalse();
    assertThat(Topics.mayMatchStatuses("phial/clients/+")).isFalse();
  }

  @Property(tries = 20_000)
  void shouldUnderstandOrPassOverAnyTopic(@ForAll long seed) {
    Fuzz fuzz = new Fuzz(seed);
    String filter = new String(fuzz.bytes(TOPICS), UTF_8);
    Fuzz.check(
        fuzz.bytes(TOPICS),
        bytes -> {
          String topic = new String(bytes, UTF_8);
          Topics.beatOf(topic);
          Topics.silenceOf(topic);
          Topics.statusOnlyOf(topic);
          if (Topics.isFilter(topic)) {
            Topics.mayMatchStatuses(topic);
          }
          if (Topics.isTopic(topic) && Topics.isFilter(filter)) {
            Topics.matches(filter, topic);
          }
        });
  }
}
