package io.phial.agent;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.phial.protocol.PodIds;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the agent with the variables that the chart gives it. */
class SidecarTest {
  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              PreStopHook.VARIABLE,
              "none",
              "POD_NAMESPACE",
              "shop",
              "PHIAL_AGENT_NODES",
              "a",
              "PHIAL_AGENT_INTERVAL",
              ""));

  private AgentConfig load(String pod) throws AgentConfig.Refused {
    environment.put("PHIAL_AGENT_NAME", pod);
    return AgentConfig.load(List.of(), environment);
  }

  @ParameterizedTest
  @CsvSource({
    "web-2-7d4b9c8f6-x2x4z, 7d4b9c8f6, '', web-2",
    "db-main-12, '', '', db-main",
    "logs-2-x2x4z, '', '', logs-2",
    "migrate-3-0-x2x4z, '', migrate-3, migrate-3",
    "nightly-29971176-xjsnr, '', nightly-29971176, nightly",
    "my-shell, '', '', my-shell"
  })
  void shouldFindTheWorkload(String pod, String hash, String job, String workload)
      throws Exception {
    environment.putAll(Map.of("POD_TEMPLATE_HASH", hash, "KUBERNETES_JOB_NAME", job));
    assertThat(load(pod).id()).isEqualTo("shop/" + workload + "/" + pod);
  }

  @Test
  void shouldFindADeploymentWhosePodNamesAreCut() throws Exception {
    environment.put("POD_TEMPLATE_HASH", "7d4b9c8f6");
    for (int length = 47; length <= 58; length++) {
      String name = "a".repeat(length);
      assertThat(load((name + "-7d4b9c8f6-").substring(0, 58) + "x2x4z").group())
          .isEqualTo("shop/" + name);
    }
  }

  @Test
  void shouldShortenLongNamesAndKeepThemApart() throws Exception {
    environment.putAll(
        Map.of("POD_NAMESPACE", "n".repeat(63), "PHIAL_AGENT_POD_MACHINE", "m".repeat(253)));
    String set = "a".repeat(250);
    AgentConfig first = load(set + "-0");
    assertThat(first.machine()).hasSize(64);
    assertThat(first.group()).isEqualTo(load(set + "-10").group());
    assertThat(PodIds.isOf(first.id(), set + "-0")).isTrue();
    assertThat(PodIds.isOf(first.id(), set + "-1")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "PHIAL_AGENT_INTERVAL, 1ms, --interval must",
    "PHIAL_AGENT_HTTP, web/?s3cret, --http must",
    "PHIAL_AGENT_TCP, 7171, --port must",
    "PHIAL_AGENT_WORKLOAD, a/b, workload must",
    "POD_WRONG_ANNOTATION, phial.io/htpp, the annotation phial.io/htpp"
  })
  void shouldTellTheNodesOfAWrongSetting(String name, String value, String reason)
      throws Exception {
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      node.setSoTimeout(60_000);
      environment.putAll(
          Map.of(name, value, "PHIAL_AGENT_NODES", "127.0.0.1:" + node.getLocalPort()));
      var refused = catchThrowableOfType(AgentConfig.Refused.class, () -> load("web-0"));
      var log = new RegistrationFailureLog(new Log(System.err), 0);
      var told =
          CompletableFuture.runAsync(
              () -> MisconfiguredAgent.report(refused.problems().get(0), refused.rest(), log));
      try (Socket agent = node.accept()) {
        assertThat(
                new BufferedReader(new InputStreamReader(agent.getInputStream(), US_ASCII))
                    .readLine())
            .startsWith("DOWN shop/web/web-0 ")
            .contains("state=failed reason=not watched: " + reason)
            .doesNotContain("s3cret");
        agent.getOutputStream().write("OK\n".getBytes(US_ASCII));
      }
      told.get();
    }
  }

  @Test
  void shouldTreatAnyPodThatRunsOnceAsAJob() throws Exception {
    assertThat(load("step").isJob()).isFalse();
    environment.put("POD_RUNS_ONCE", "true");
    assertThat(load("step").isJob()).isTrue();
  }

  @Test
  void shouldNotFailAJobForAWrongSetting() throws Exception {
    try (var node = ServerSocketChannel.open()) {
      node.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .configureBlocking(false);
      environment.put("PHIAL_AGENT_NODES", "127.0.0.1:" + node.socket().getLocalPort());
      environment.putAll(Map.of("PHIAL_AGENT_FAILURES", "many", "KUBERNETES_JOB_NAME", "backup"));
      var refused = catchThrowableOfType(AgentConfig.Refused.class, () -> load("backup-x2x4z"));
      var log = new RegistrationFailureLog(new Log(System.err), 0);
      MisconfiguredAgent.report(refused.problems().get(0), refused.rest(), log);
      assertThat(node.accept()).isNull();
    }
  }

  @Test
  void shouldIgnoreTheHookOfAnEarlierAgent(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("ending");
    assertThat(PreStopHook.hasRun(file.toString())).isFalse();
    assertThat(PreStopHook.hasRun(Files.createFile(file).toString())).isTrue();
    Files.setLastModifiedTime(file, FileTime.fromMillis(1_000));
    assertThat(PreStopHook.hasRun(file.toString())).isFalse();
  }
}
