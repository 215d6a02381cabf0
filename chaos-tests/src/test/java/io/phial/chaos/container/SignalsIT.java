package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What signals do to the packaged programs. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs signals and /proc")
class SignalsIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir private Path dir;

  private Process phial(String awaited, String... args) throws Exception {
    List<String> command = new ArrayList<>(List.of("../bin/phial"));
    command.addAll(List.of(args));
    Process started =
        new ProcessBuilder(command).redirectError(dir.resolve("log").toFile()).start();
    awaitLog(awaited);
    return started;
  }

  private void awaitLog(String text) throws Exception {
    Poll.until(LIMIT, () -> contentOf(dir.resolve("log").toFile()).contains(text));
  }

  @Test
  void shouldKeepANodeRunningAfterSighup() throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    Process node =
        phial(
            "node ready",
            "node",
            "--node-data-dir=none",
            "--gossip-port=" + port,
            "--tcp-port=0",
            "--udp-port=0",
            "--http-port=0");
    try {
      Tool.run("sh", "-c", "kill -HUP " + node.pid());
      awaitLog("got SIGHUP");

      assertThat(dir.resolve("log"))
          .content()
          .contains("got SIGHUP")
          .doesNotContain("node stopping");
    } finally {
      node.destroyForcibly();
    }
  }

  @Test
  void shouldRunTheAgentAsOneProcess() throws Exception {
    Process agent = phial("started", "--node=127.0.0.1:1", "agent", "--name=a", "--port=0");
    try {
      assertThat(agent.descendants()).isEmpty();
      assertThat(agent.info().commandLine().orElseThrow()).contains("phial-agent.jar");
    } finally {
      agent.destroyForcibly();
    }
  }
}
