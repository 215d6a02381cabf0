package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.phial.node.PhialNode;
import io.phial.node.config.Settings;
import io.phial.node.config.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MainTest {
  @TempDir Path folder;

  private final CommandLineFixture phial = new CommandLineFixture();

  @ParameterizedTest
  @ValueSource(strings = {"", "node", "members", "clients", "watch", "beat", "config"})
  void shouldShowHelpAndVersionOfEveryCommand(String command) {
    CommandLineFixture help = new CommandLineFixture();
    CommandLineFixture version = new CommandLineFixture();
    String[] helpArgs = command.isEmpty() ? new String[] {"--help"} : new String[] {command, "-h"};
    String[] versionArgs =
        command.isEmpty() ? new String[] {"-V"} : new String[] {command, "--version"};

    assertThat(help.run(helpArgs)).isZero();
    assertThat(help.out.toString())
        .startsWith("Usage: phial" + (command.isEmpty() ? "" : " " + command))
        .contains("--help", "--version");
    assertThat(version.run(versionArgs)).isZero();
    assertThat(version.out.toString().strip())
        .matches("phial [0-9]+\\.[0-9]+\\.[0-9]+(-SNAPSHOT)? \\(Java [0-9]+\\)");
    assertThat(help.err.toString() + version.err).isEmpty();
  }

  @Test
  void shouldListEveryCommandWithAWholeSentence() {
    CommandLineFixture help = new CommandLineFixture();
    assertThat(help.run("--help")).isZero();
    String commands = help.out.toString();
    commands = commands.substring(commands.indexOf("Commands:"));
    assertThat(commands.split("\\n  (?=[a-z])"))
        .hasSizeGreaterThan(8)
        .allMatch(c -> c.strip().endsWith(".") || c.startsWith("Commands"));
  }

  @Test
  void shouldTakeTheVersionFromTheBuild() {
    assertThat(Version.text()).matches("[0-9]+\\.[0-9]+\\.[0-9]+(-SNAPSHOT)?");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "nod|unknown command 'nod'; did you mean 'phial node'?",
        "verson|did you mean 'phial version'?",
        "delete --node=x --node x|unknown command 'delete'; 'phial help' lists them",
        "get clients|did you mean 'phial clients'?",
        "help delete|unknown command 'delete'; 'phial help' lists them",
        "--node x node|--node",
        "clients a --prefix b|either ID or --prefix",
        "node --nope|--nope",
        "node --alerts-to=https://chat/hush|--alerts-to=******'",
        "node --alert-to http://chat/ password=hush|password=******'",
        "node --gossip-port|--gossip-port",
        "node --gossip-port 70000|gossip.port must be 1 to 65535, was 70000",
        "node --gossip-port x|gossip.port must be 1 to 65535, was x",
        "node --set nope=1|unknown option nope; docs/reference/settings.md lists the settings",
        "node --set joim=a|unknown option joim; did you mean join?",
        "node --clients-max 50000001|clients.max must be 0 to 50000000, was 50000001",
        "node --view redis|cluster.view must be auto, hazelcast or embedded, was redis",
        "node --config /nonexistent.yaml|/nonexistent.yaml must be a file that exists",
        "config --http-port -5|http.port must be 0 to 65535 or off, was -5",
        "members --node ftp://x|--node must be a URL or host:port, was ftp://x",
        "members --node ::|--node must be a URL",
        "clients --limit 0|--limit must be 1 to 1000000, was 0",
        "clients --limit x|--limit",
        "watch --count -1|--count must be 0 or more, was -1",
        "members -o xml|[table, json, yaml]",
        "check|ID",
        "beat|--id",
        "beat --id a --interval 5|--interval must be a duration such as 500ms, was 5",
        "beat --id a --transport smoke|[UDP, TCP]",
        "beat --id a --nodes a,no:where|--node must be a URL or host:port, was no:where",
        "beat --id a --count -1|--count must be 0 or more, was -1",
        "beat --id ' '|id must be"
      })
  void shouldRefuseMisuseWithExitCodeTwo(String line, String message) {
    String[] args = line.replace("' '", "\u202e").split(" ");

    assertThat(phial.run(args)).isEqualTo(Main.MISUSED);
    assertThat(phial.err.toString()).contains(message).doesNotContain("\tat ");
    assertThat(phial.out.toString()).isEmpty();
  }

  @Test
  void shouldFailWithExitCodeOneWhenNobodyAnswers() {
    assertThat(phial.run("members", "--node", "http://127.0.0.1:1")).isEqualTo(Main.FAILED);
    assertThat(phial.err.toString())
        .startsWith("http://127.0.0.1:1: cannot connect")
        .contains("'phial node'", "--node", "PHIAL_NODE");
    assertThat(phial.run("watch", "--node", "http://127.0.0.1:1")).isEqualTo(Main.FAILED);
  }

  @Test
  void shouldShowTheEffectiveConfigurationWithSources() throws IOException {
    Path file = Files.writeString(folder.resolve("p.yaml"), "gossip: {port: 1234}\n");
    Map<String, String> environment =
        Map.of(
            "PHIAL_HTTP_PORT",
            "9000",
            "PHIAL_CLIENTS_SECRET",
            "00112233445566778899aabbccddeeff",
            "PHIAL_GOSSIP_KEYS",
            "7:AAECAwQFBgcICQoLDA0ODw==");
    int code =
        phial.run(
            environment,
            "config",
            "--config",
            file.toString(),
            "--id",
            "n9",
            "--print-events",
            "--set",
            "clients.dead-phi=9");

    assertThat(code).isZero();
    assertThat(phial.err.toString()).isEmpty();
    assertThat(phial.out.toString())
        .containsPattern("gossip.port +1234 +file .*p.yaml\n")
        .containsPattern("http.port +9000 +environment PHIAL_HTTP_PORT\n")
        .containsPattern("node.id +n9 +flag\n")
        .containsPattern("events.print +true +flag\n")
        .containsPattern("clients.dead-phi +9 +flag\n")
        .containsPattern("clients.secret +\\*{6} +environment PHIAL_CLIENTS_SECRET\n")
        .containsPattern("node.zone +- +default\n")
        .doesNotContain("0011")
        .doesNotContain("AAEC");
    assertThat(phial.out.toString().lines()).hasSize(Settings.all().size() + 1);
  }

  @Test
  void shouldShowTheConfigurationAsJson() throws IOException {
    assertThat(phial.run("config", "-o=json", "--zone", "z1")).isZero();
    JsonNode json = JsonMapper.builder().build().readTree(phial.out.toString());

    assertThat(json).hasSize(Settings.all().size());
    assertThat(json.path("node.zone").path("value").textValue()).isEqualTo("z1");
    assertThat(json.path("node.zone").path("source").textValue()).isEqualTo("flag");
    assertThat(phial.errors()).as("a single node on loopback").isEmpty();
    assertThat(phial.run("config", "--bind=0.0.0.0", "--advertise=10.0.0.1", "--auth-open=true"))
        .isZero();
    assertThat(phial.errors()).contains("WARN no clients.secret", "WARN no gossip.keys");
  }

  @Test
  void shouldIgnoreTheNodeVariableAndShortenDurations() {
    Map<String, String> environment =
        Map.of(
            "PHIAL_NODE",
            "http://a:1",
            "PHIAL_NODE_PORT",
            "tcp://10.0.0.1:80",
            "PHIAL_NODE_SERVICE_HOST",
            "10.0.0.1");
    assertThat(phial.run(environment, "config", "--clients-dead-retention=300000ms")).isZero();
    assertThat(phial.out.toString()).containsPattern("clients.dead-retention +5m +flag");
  }

  @Test
  void shouldCompleteCommandsOptionsAndValues() {
    assertThat(phial.run("completion")).isZero();
    assertThat(phial.out.toString()).contains("explain", "gossip-port", "yaml", "SUSPECT");
    assertThat(phial.out.toString()).containsPattern("commands=\"node .* help version\"");
  }

  @Test
  void shouldTakeEveryFlagOfTheNode() {
    int code =
        phial.run(
            "config",
            "--id=n1",
            "--bind=127.0.0.1",
            "--advertise=127.0.0.1",
            "--zone=z",
            "--cluster=c",
            "--view=hazelcast",
            "--gossip-port=1001",
            "--join=127.0.0.1,127.0.0.1:1003",
            "--set=gossip.seal=plain",
            "--hazelcast-port=1002",
            "--tcp-port=0",
            "--udp-port=0",
            "--http-port=0",
            "--log-format=json",
            "--log-level=debug",
            "--print-events");

    assertThat(code).as(phial.err.toString()).isZero();
    assertThat(phial.out.toString().lines().filter(line -> line.endsWith("  flag"))).hasSize(16);
  }

  @Test
  void shouldLeaveAChosenParallelismAlone() {
    String property = "java.util.concurrent.ForkJoinPool.common.parallelism";
    String before = System.getProperty(property);
    try {
      System.clearProperty(property);
      Main.widenCommonPool();
      assertThat(Integer.parseInt(System.getProperty(property))).isGreaterThanOrEqualTo(2);
      System.setProperty(property, "7");
      Main.widenCommonPool();
      assertThat(System.getProperty(property)).isEqualTo("7");
    } finally {
      if (before == null) {
        System.clearProperty(property);
      } else {
        System.setProperty(property, before);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', --help",
    "help, --help",
    "help help, --help",
    "help check, check --help",
    "version, --version"
  })
  void shouldTakeHelpAndVersionAsCommands(String line, String same) {
    CommandLineFixture other = new CommandLineFixture();
    assertThat(phial.run(line.isEmpty() ? new String[0] : line.split(" "))).isZero();
    other.run(same.split(" "));
    assertThat(phial.output()).isNotEmpty().isEqualTo(other.output());
  }

  @ParameterizedTest
  @ValueSource(strings = {"--help", "--nodes a --http=9000/ -V", "-- --nodes a"})
  void shouldLeaveAllOptionsToTheAgent(String options) {
    var parsed =
        Main.commandLine(Map.of(), config -> new PhialNode(config, "test"))
            .parseArgs(("agent " + options).split(" "));

    assertThat(parsed.subcommand().<List<String>>matchedPositionalValue(0, List.of()))
        .containsExactly(options.replace("-- ", "").split(" "));
  }

  @Test
  void shouldSayWhatToDoWhenAKeyFileCannotBeWritten() {
    assertThat(phial.run("keygen", "--file", folder.resolve("missing/keys").toString())).isOne();
    assertThat(phial.errors()).contains("missing", "check that its directory exists");
  }

  @Test
  void shouldNameTheOptionWhenNoNodeTakesBeats() {
    assertThat(phial.run("beat", "--id=a", "--once", "--nodes=127.0.0.1:1")).isOne();
    assertThat(phial.errors()).contains("cannot connect", "--node");
  }
}
