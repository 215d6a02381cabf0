package io.phial.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.common.Secret;
import io.phial.node.cli.CommandLineFixture;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A file as people save or type it means what they meant, or is refused with the place and the
 * cause.
 */
class SettingsAsTypedTest {
  private static final String CLEAN =
      """
      events:
        print: true
      alerts:
        remind: 1h30m
        receivers:
          - name: ops
            url: http://chat/hook
            format: text
            headers:
              Authorization: Bearer tk_1
      expectations:
        - id: backup
          cron: 0 3 * * mon-fri
          tz: Europe/Berlin
          grace: 90s
          post-only: true
          severity: warning
        - id: www
          url: https://www.example.com/
          interval: 5m
      """;

  @TempDir Path folder;

  private NodeConfig load(byte[] bytes) throws Exception {
    Path file = Files.write(folder.resolve("phial.yaml"), bytes);
    return ConfigLoader.load(file, Map.of("HOME", folder.toString()), Map.of()).config();
  }

  private NodeConfig load(String yaml) throws Exception {
    return load(yaml.getBytes(UTF_8));
  }

  private static List<Object> meaning(NodeConfig config) {
    return List.of(
        config.get(Settings.EVENTS_PRINT),
        config.get(Settings.ALERTS_REMIND),
        config.delivery().receivers(),
        config.declared().expectations().stream().map(one -> one.toStore(null)).toList());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      ignoreLeadingAndTrailingWhitespace = false,
      value = {
        "\\n|\\r\\n",
        "\\n|\\r",
        "\\n|  \\n\\t\\n",
        "true|True",
        "true|YES",
        "90s|90 s",
        "90s|1.5 Minutes",
        "5m|PT5M",
        "1h30m|1H 30M",
        "Europe/Berlin|europe/berlin",
        "warning|Warning",
        "https:|HTTPS:",
        "format: text|Format: TEXT",
        "post-only|post_only",
        "events:|join: null\\nnode:\\n#  id: n1\\nmutes:\\nevents:",
        "  - id: www|  - id: www\\n    text: ~",
        "expectations:\\n  - id: backup|x-job: &job {grace: 1h, tz: UTC}\\nexpectations:\\n  - <<: *job\\n    id: backup"
      })
  void shouldReadAnotherSpellingAlike(String from, String to) throws Exception {
    String typed = CLEAN.replace(from.translateEscapes(), to.translateEscapes());
    assertThat(typed).isNotEqualTo(CLEAN);
    assertThat(meaning(load(typed))).isEqualTo(meaning(load(CLEAN)));
  }

  @Test
  void shouldFollowAByteOrderMark() throws Exception {
    for (var charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      assertThat(meaning(load(("\uFEFF" + CLEAN).getBytes(charset))))
          .isEqualTo(meaning(load(CLEAN)));
    }
  }

  @Test
  void shouldLeaveInvisibleCharactersOutOfSecrets() throws Exception {
    Files.writeString(folder.resolve("broker"), "\uFEFFhush \r\n");
    Files.writeString(folder.resolve("probe"), "\uFEFFuser=ada:hush \r\n");
    Files.writeString(folder.resolve("clients"), "\uFEFF" + "0a".repeat(16) + "\r\n");
    Files.writeString(
        folder.resolve("receivers"), "\uFEFFops\thttp://a/ header='A: b c' # the chat\r\n");
    NodeConfig config =
        load(
            """
            mqtt.broker: {url: "mqtt://a", username: u, password-file: ~/broker, topics: ["t/{id} interval=1m"]}
            clients.secret-file: ~/clients
            alerts.receivers-file: ~/receivers
            expectations: [{id: www, url: "http://a/", secret-file: ~/probe}]
            """);

    assertThat(config.protocols().broker().password()).isEqualTo(Secret.of("hush"));
    assertThat(config.declared().expectations().getFirst().secret())
        .isEqualTo(Secret.of("user=ada:hush"));
    assertThat(config.clients().secret().bytes()).hasSize(16).containsOnly(10);
    assertThat(config.delivery().receivers().getFirst().headers())
        .isEqualTo(Map.of("a", Secret.of("b c")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          alerts.receivers|pager http://a/ header="Authorization: Bearer tk_1"|YAML splits this line
          expect.ids|shop/web min=2 description='Owner: Bob'|YAML splits this line
          webhooks.urls|a: b|must be a list of single values
          expect.ids|shop/web --min 2|shop/web: '--min' is not an option
          expect.ids|shop/web min = 2|shop/web: 'min' is not an option
          expect.ids|shop/web mn=2|shop/web: unknown option mn; did you mean min?
          expect.ids|shop/web description='open|shop/web: description has a quote that is not closed
          expect.ids|min=2|id is missing
          expectations|{id: a, interval: 90}|a: interval must be a duration such as 90s or 2h30m, was 90
          expectations|{id: a, cron: "@reboot"}|a: cron must name times
          expectations|{id: a, labels: {severity: page}}|a: labels must not have a name that Phial sets
          expectations|{id: a, interval: 1h, secret: tk_1}|a: secret of a job must be 22 to 128
          expectations|{id: a, labels: {team:shop}}|a: labels must each be NAME: VALUE
          expectations|{id: a, labels: {team=shop}}|a: labels must each be NAME: VALUE
          expectations|{id: a, interval: 1M}|a: interval could mean minutes or months
          expectations|!env JOB|put a value in quotes if it starts with !
          mutes|{id: a, cron: "* 2 * * *", for: 24h}|a: for must be shorter than the time between two windows
          """)
  void shouldRefuseAnItemWithItsLineAndCause(String list, String item, String cause) {
    assertThatThrownBy(() -> load("node.id: n1\n" + list + ":\n  - " + item + "\n"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("phial.yaml:3: ", cause)
        .hasMessageNotContaining("tk_1");
  }

  @Test
  void shouldTellAllErrorsInOneRun() {
    String yaml =
        """
        log.level: loud
        gosip.port: 1
        expectations:
          - id: a
            cron: 0 3 * *
            grace: soon
            severty: info
          - {id: a}
          - {id: b, interval: 1h, secret-file: missing}
        """;
    assertThatThrownBy(() -> load(yaml))
        .isInstanceOfSatisfying(
            ConfigException.class,
            refused ->
                assertThat(refused.problems())
                    .map(problem -> problem.replaceFirst(".*?phial.yaml:(\\d+).*", "$1"))
                    .containsExactlyInAnyOrder("1", "2", "5", "6", "7", "8", "9"))
        .hasMessageContainingAll("was loud", "was soon", "was 0 3 * *");
  }

  @Test
  void shouldCheckSettingsWithoutTheirSecrets() throws Exception {
    String yaml =
        """
        gossip.keys-file: /run/secrets/absent
        clients.secret-file: /run/secrets/absent
        alerts.receivers-file: /run/secrets/absent
        expectations: [{id: a, interval: 1h, secret-file: /run/secrets/absent}]
        """;
    String file = Files.writeString(folder.resolve("phial.yaml"), yaml).toString();
    var command = new CommandLineFixture();
    assertThat(command.run("config", "--config", file, "--no-secrets"))
        .as(command.errors())
        .isZero();
    assertThat(command.run("config", "--config", file)).isEqualTo(2);
  }

  @Test
  void shouldPrintManyEntriesInProportion() throws Exception {
    String yaml =
        IntStream.range(0, 2_000)
            .mapToObj(i -> "  - {id: p" + i + ", url: 'tcp://host:1'}\n")
            .collect(Collectors.joining("", "expectations:\n", ""));
    String file = Files.writeString(folder.resolve("phial.yaml"), yaml).toString();
    var command = new CommandLineFixture();
    assertThat(command.run("config", "--config", file)).isZero();
    assertThat(command.output()).contains("p1999").hasSizeLessThan(10 * yaml.length());
  }
}
