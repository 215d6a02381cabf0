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

/** What signals and pipes do to the packaged programs. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs signals, /proc and /dev/full")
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
  void shouldLeaveNoAgentBehindThatBeatsAfterAKill() throws Exception {
    Process parent = phial("started", "agent", "--node=127.0.0.1:1", "--name=a", "--port=0");
    List<ProcessHandle> children = parent.descendants().toList();
    try {
      parent.destroyForcibly();

      assertThat(children).isNotEmpty();
      // A process that has ended has no command, even if nobody has collected its exit code.
      assertThat(
              Poll.until(
                  LIMIT, () -> children.stream().allMatch(it -> it.info().command().isEmpty())))
          .isTrue();
    } finally {
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void shouldLoseNoOutputOfARunInSilence() throws Exception {
    String run = "../bin/phial run a --node http://127.0.0.1:1 --send-output -- sh -c ";
    String late = run + "'(sleep 2; echo late) & echo early' >" + dir.resolve("out") + " & ";

    Tool.Result full =
        Tool.attempt(
            LIMIT, List.of("sh", "-c", late + run + "'echo data' >/dev/full; echo code $?; wait"));

    assertThat(full.output()).contains("cannot write its output: No space left", "code 1");
    assertThat(dir.resolve("out")).hasContent("early\nlate");
  }
}
