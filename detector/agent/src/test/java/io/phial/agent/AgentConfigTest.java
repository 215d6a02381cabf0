package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AgentConfigTest {
  @Test
  void shouldFallBackOnTheVariablesOfTheOtherCommands() throws Exception {
    List<String> flags = List.of("--name=a");
    AgentConfig common = AgentConfig.load(flags, Map.of("PHIAL_NODE", "a", "PHIAL_TOKEN", "one"));
    assertThat(common.nodes().beats()).containsExactly("a:7070");
    assertThat(common.credentials().token()).isEqualTo("one");

    AgentConfig own =
        AgentConfig.load(
            flags,
            Map.of(
                "PHIAL_NODE",
                "a",
                "PHIAL_AGENT_NODES",
                "b",
                "PHIAL_TOKEN_FILE",
                "/none",
                "PHIAL_AGENT_TOKEN",
                "two"));
    assertThat(own.nodes().beats()).containsExactly("b:7070");
    assertThat(own.credentials().token()).isEqualTo("two");
  }

  @Test
  void shouldBoundTheNumberOfFailures() throws Exception {
    List<String> flags = List.of("--node=a", "--name=a");
    assertThat(AgentConfig.load(flags, Map.of()).failures()).isEqualTo(4);
    assertThat(AgentConfig.load(flags, Map.of("PHIAL_AGENT_FAILURES", "60")).failures())
        .isEqualTo(60);
    assertThatThrownBy(() -> AgentConfig.load(flags, Map.of("PHIAL_AGENT_FAILURES", "61")))
        .hasMessage("--failures must be 1 to 60, was 61");
  }

  @Test
  void shouldAllowAStartAtLeastThreeChecksByDefault() throws Exception {
    List<String> flags = List.of("--nodes=n", "--name=a");
    assertThat(AgentConfig.load(flags, Map.of()).startLimit()).hasMinutes(2);
    assertThat(AgentConfig.load(flags, Map.of("PHIAL_AGENT_INTERVAL", "1h")).startLimit())
        .hasHours(3);
    assertThat(AgentConfig.load(flags, Map.of("PHIAL_AGENT_START_LIMIT", "9s")).startLimit())
        .hasSeconds(9);
  }

  @Test
  void shouldTakeFlagsOverTheEnvironmentOverDefaults() throws Exception {
    AgentConfig config =
        AgentConfig.load(
            List.of("--nodes=a,b:1,[::1]:2:3", "--group", "shop/orders", "--http", "8080/healthz"),
            Map.of(
                "HOSTNAME",
                "orders-7",
                "PHIAL_AGENT_GROUP",
                "other",
                "PHIAL_AGENT_MACHINE",
                "host-12",
                "PHIAL_AGENT_ZONE",
                "",
                "PHIAL_AGENT_INTERVAL",
                "500ms"));
    assertThat(config.nodes().beats()).containsExactly("a:7070", "b:1", "[::1]:2");
    assertThat(config.id()).isEqualTo("shop/orders/orders-7");
    assertThat(config.httpPort()).isEqualTo(8080);
    assertThat(config.httpPath()).isEqualTo("/healthz");
    assertThat(config.interval()).isEqualTo(Duration.ofMillis(500));
    assertThat(config.port()).isEqualTo(7171);
    assertThat(config.refusedIsGone()).isTrue();
    assertThat(config.machine()).isEqualTo("host-12");
    assertThat(config.zone()).as("a pod without the label of one").isEmpty();
  }

  @Test
  void shouldRefuseMisplacedSecretsWithoutQuotingThem() {
    String token = "eyJhbGci.hush.hush";
    for (String flag :
        List.of(
            "--nodes=tls://u:hush@n:1:2",
            "--http=80/?key=hush",
            "--ca-file=" + token,
            "--interval=" + token,
            token)) {
      assertThatThrownBy(() -> AgentConfig.load(List.of("--nodes=n", "--name=a", flag), Map.of()))
          .isInstanceOf(AgentConfig.Refused.class)
          .hasMessageNotContaining("hush");
    }
  }

  @Test
  void shouldNotLookForLongerThanAnInterval() throws Exception {
    List<String> quick = List.of("--nodes=a", "--name=a", "--interval=500ms");
    assertThat(AgentConfig.load(quick, Map.of()).timeout()).isEqualTo(Duration.ofMillis(500));
    List<String> slow = List.of("--nodes=a", "--name=a", "--interval=1m");
    assertThat(AgentConfig.load(slow, Map.of()).timeout()).isEqualTo(Duration.ofSeconds(1));
    assertThatThrownBy(() -> AgentConfig.load(quick, Map.of("PHIAL_AGENT_TIMEOUT", "1s")))
        .hasMessage("--timeout must be at most --interval, 500ms, was 1s");
  }

  @Test
  void shouldAcceptDurationsAsPhialPrintsThem() throws Exception {
    AgentConfig config =
        AgentConfig.load(
            List.of("--nodes=a", "--name=a", "--interval=1m30s", "--timeout=1.5s"), Map.of());

    assertThat(config.interval()).hasSeconds(90);
    assertThat(config.timeout()).hasMillis(1500);
  }

  @Test
  void shouldTellEverythingThatIsWrong() {
    List<String> flags =
        List.of(
            "--interval=1ms",
            "--http=x",
            "--profile=A b",
            "--refused=maybe",
            "--prot",
            "1",
            "--tcp=0",
            "--name");
    assertThatThrownBy(() -> AgentConfig.load(flags, Map.of("HOSTNAME", "a\tb")))
        .isInstanceOf(AgentConfig.Refused.class)
        .hasMessageContaining("unknown flag --prot")
        .hasMessageNotContaining("unknown flag 1")
        .hasMessageContaining("--name needs a value")
        .hasMessageContaining("--node must be a URL or host:port, was empty")
        .hasMessageContaining("--interval must be a duration of 100ms to 1h, was 1ms")
        .hasMessageContaining("--profile must be 1 to 16 of a-z, 0-9 and -, was A b")
        .hasMessageContaining("--http must be PORT/PATH, was x")
        .hasMessageContaining("--tcp must be 1 to 65535, was 0")
        .hasMessageContaining("--refused must be gone or silent, was maybe")
        .hasMessageContaining("--group and --name must form an id");
  }

  @Test
  void shouldListEverySettingInItsHelp() {
    for (AgentOption option : AgentOption.values()) {
      assertThat(AgentMain.help()).contains(option.flag() + "  (" + option.environmentName());
    }
  }

  @Test
  void shouldWaitForThePodToEndOnlyInKubernetes() throws Exception {
    List<String> flags = List.of("--nodes=a", "--name=b");
    Map<String, String> pod = Map.of("KUBERNETES_SERVICE_HOST", "k", "KUBERNETES_JOB_NAME", "");
    assertThat(AgentConfig.load(flags, Map.of()).exitWait()).isZero();
    assertThat(AgentConfig.load(flags, pod).exitWait()).hasMillis(500);
    assertThat(AgentConfig.load(flags, Map.of("KUBERNETES_JOB_NAME", "j")).exitWait())
        .hasSeconds(10);
    assertThat(AgentConfig.load(flags, Map.of("PHIAL_AGENT_EXIT_WAIT", "3s")).exitWait())
        .hasSeconds(3);
  }
}
