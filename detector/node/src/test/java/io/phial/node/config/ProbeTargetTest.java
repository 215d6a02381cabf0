package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProbeTargetTest {
  @Test
  void shouldReadEachKind() {
    var all =
        Entries.of(
            "PHIAL_PROBE_TARGETS",
            "www https://h/?key=1 interval=2s status=204 text='Hello, you' runbook=https://wiki/www, db tcp://h:1, app grpc://h:2/my.Service");

    assertThat(all)
        .extracting(one -> one.probe().kind())
        .containsExactly(ProbeTarget.Kind.HTTP, ProbeTarget.Kind.TCP, ProbeTarget.Kind.GRPC);
    assertThat(all.get(0).describe())
        .isEqualTo(
            "www {url=https://h/?******, interval=2s, status=204, text=Hello, you, runbook=https://wiki/www}");
    assertThat(all.get(0).probe().address()).isEqualTo("h:443");
    assertThat(all)
        .extracting(one -> one.probe().timeout().toSeconds())
        .containsExactly(2L, 5L, 5L);
    assertThat(all).allMatch(one -> one.equals(Expectation.of(one.id(), one.options())));
  }

  @Test
  void shouldKeepWhatAChangeDoesNotMention() {
    Expectation before = Entries.probe("www https://h/?key=1 text=a description=shop");

    assertThat(Expectation.of("www", before.keptIn(Map.of("min", "0")))).isEqualTo(before);
    assertThat(Expectation.of("www", before.keptIn(Map.of("interval", "1m", "description", ""))))
        .isEqualTo(Entries.probe("www https://h/?key=1 interval=1m"));
  }

  @Test
  void shouldTakeAny2xxUnlessAStatusIsGiven() {
    // As 0.2.0 stored it, also if the user had given 200.
    var stored = Map.of("url", "https://h/", "interval", "5s", "min", "0");
    Expectation strict = Entries.probe("www https://h/ status=200");

    assertThat(Expectation.of("www", stored).probe().accepts(204)).isTrue();
    assertThat(Expectation.of("www", strict.options()).probe().accepts(204)).isFalse();
  }

  @Test
  void shouldKeepTheSecretsOnlyWhileTheOriginStays(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("secrets"), "user=ada:hush\r\n\nX-Key: hush\n");
    Expectation before = Entries.probe("www https://h/ secret-file=" + file);

    assertThat(Expectation.of("www", before.options())).isEqualTo(before);
    assertThat(before + before.describe() + before.probe().secrets())
        .doesNotContain("hush", "YWRh");
    assertThat(before.keptIn(Map.of("interval", "1m"))).containsKey("secrets");
    assertThat(before.keptIn(Map.of("url", "https://H:443/other"))).containsKey("secrets");
    for (String url : List.of("https://other/", "https://h:8443/", "http://h:443/", "%")) {
      assertThat(before.keptIn(Map.of("url", url))).as(url).doesNotContainKey("secrets");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"hush", "user=hush", "A b: hush", "A: hush\0b", "Content-Length: 9"})
  void shouldRefuseSecretsWithoutQuotingThem(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Expectation.of("www", Map.of("url", "http://h", "secrets", text)))
        .withMessage(ProbeSecrets.RULE);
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
        "web http://h status=000",
        "web http://h secret-file=missing",
        "web http://h cron=@daily",
        "web http://h min=2",
        "web http://h runbook=javascript:alert(1)",
        "web http://h runbook=http://a|b>"
      })
  void shouldRefuse(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> Entries.probe(text));
  }

  @Test
  void shouldBeASettingWithEachIdOnce() throws Exception {
    String two = "a tcp://h:1, b tcp://h:1";
    List<Expectation> found = Entries.of("PHIAL_PROBE_TARGETS", two);
    assertThat(found).extracting(Expectation::id).containsExactly("a", "b");
    String twice = "a tcp://h:1, a tcp://h:2";
    org.assertj.core.api.Assertions.assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of(), Map.of("probe.targets", twice)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("probe.targets: a: it must be given once");
  }
}
