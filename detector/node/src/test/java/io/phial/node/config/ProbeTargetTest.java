package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProbeTargetTest {
  @Test
  void shouldReadEachKind() {
    var all =
        Settings.PROBE_TARGETS
            .kind()
            .parse(
                "www https://h/?key=1 interval=2s status=204 text='Hello, you' runbook=https://wiki/www, db tcp://h:1, app grpc://h:2/my.Service");

    assertThat(all)
        .extracting(one -> one.probe().kind())
        .containsExactly(ProbeTarget.Kind.HTTP, ProbeTarget.Kind.TCP, ProbeTarget.Kind.GRPC);
    assertThat(all.get(0).describe())
        .isEqualTo("www {url=https://h/?******, interval=2s, status=204, text=Hello, you}");
    assertThat(all.get(0).probe().address()).isEqualTo("h:443");
    assertThat(all)
        .extracting(one -> one.probe().timeout().toSeconds())
        .containsExactly(2L, 5L, 5L);
    assertThat(all).allMatch(one -> one.equals(Expectation.of(one.id(), one.options())));
  }

  @Test
  void shouldKeepWhatAChangeDoesNotMention() {
    Expectation before = Expectation.parseProbe("www https://h/?key=1 text=a description=shop");

    assertThat(Expectation.of("www", before.keptIn(Map.of("min", "0")))).isEqualTo(before);
    assertThat(Expectation.of("www", before.keptIn(Map.of("interval", "1m", "description", ""))))
        .isEqualTo(Expectation.parseProbe("www https://h/?key=1 interval=1m"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "web",
        "web ftp://h:1",
        "web tcp://h",
        "web tcp://:1",
        "web tcp://h:70000",
        "we\u0007b tcp://h:1",
        "web tcp://h:1 interval=1",
        "web tcp://h:1 interval=1s timeout=2s",
        "web tcp://h:1 often",
        "web http://h status=99",
        "web tcp://h:1 text=a",
        "web http://h cron=@daily",
        "web http://h min=2",
        "web http://h runbook=javascript:alert(1)",
        "web http://h runbook=http://a|b>"
      })
  void shouldRefuse(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> Expectation.parseProbe(text));
  }

  @Test
  void shouldBeASettingWithEachIdOnce() throws Exception {
    String two = "a tcp://h:1, b tcp://h:1";
    List<Expectation> found =
        ConfigLoader.load(null, Map.of(), Map.of("probe.targets", two)).config().expectations();
    assertThat(found).extracting(Expectation::id).containsExactly("a", "b");
    String twice = "a tcp://h:1, a tcp://h:2";
    org.assertj.core.api.Assertions.assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of(), Map.of("probe.targets", twice)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("probe.targets must be");
  }
}
